extends: substitution
message: "Use the American spelling '%s' instead of '%s'."
level: error
ignorecase: true
swap:
  behaviours?: behavior
  neighbours?: neighbor
  colours?: color
  honour(?:s|ed)?: honor
  licences?: license
  artefacts?: artifact
  catalogues?: catalog
  misspelt: misspelled
  labelled: labeled
  whilst: while
  (?:initial|normal|serial|recogn|organ|author|synchron|summar|custom|minim|optim|priorit)is(?:e|es|ed|ing|ation): -ize
