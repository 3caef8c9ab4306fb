// This executable is never built. See Package.swift.
