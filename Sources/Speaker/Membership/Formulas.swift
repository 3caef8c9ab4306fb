/// Returns how many times a broadcast is transmitted: `multiplier` times the number of decimal digits in `memberCount`.
func retransmitLimit(multiplier: Int, memberCount: Int) -> Int {
  var (digits, power) = (0, 1)
  while power < memberCount + 1 {
    digits += 1
    power *= 10
  }
  return multiplier * digits
}

/// Returns the interval between push/pull exchanges, which is doubled above 32 members, tripled above 64, and so on.
func pushPullInterval(_ interval: Duration, memberCount: Int) -> Duration {
  var factor = 1
  while memberCount > 32 << (factor - 1) { factor += 1 }
  return interval * factor
}

/// Returns the minimum suspicion timeout, a multiple of the probe interval.
///
/// The timeout grows above 10 members, because broadcasts take longer to reach all of them.
func suspicionTimeout(multiplier: Int, memberCount: Int, probeInterval: Duration) -> Duration {
  // The scale is truncated to thousandths.
  let scale = max(1, naturalLogarithm(Double(max(1, memberCount))) / naturalLogarithm(10))
  return probeInterval * multiplier * Int(scale * 1000 + 1e-6) / 1000
}

/// Returns how many other members are expected to confirm a suspicion, or 0 if the cluster has too few members.
func expectedConfirmations(suspicionMultiplier: Int, memberCount: Int) -> Int {
  let wanted = suspicionMultiplier - 2
  return memberCount - 2 < wanted ? 0 : max(0, wanted)
}

/// Returns the time until a suspicion expires. The result is negative if the suspicion has already expired.
///
/// The timeout starts at `maximum` and approaches `minimum` as members confirm the suspicion. The first
/// confirmations have the largest effect.
func remainingSuspicionTime(
  confirmations: Int, expected: Int, elapsed: Duration, minimum: Duration, maximum: Duration
) -> Duration {
  let fraction =
    naturalLogarithm(Double(confirmations) + 1) / naturalLogarithm(Double(expected) + 1)
  let seconds = maximum / .seconds(1) - fraction * ((maximum - minimum) / .seconds(1))
  let total = Duration.milliseconds(Int64((seconds * 1000).rounded(.down)))
  return max(total, minimum) - elapsed
}

/// Returns ln x for a finite x > 0, to nearly full `Double` precision.
///
/// With x = m·2ᵉ and m in [√½, √2), ln m = 2·(z + z³/3 + z⁵/5 + …), where z = (m − 1)/(m + 1).
func naturalLogarithm(_ x: Double) -> Double {
  var exponent = Double(x.exponent)
  var mantissa = x.significand
  if mantissa > 1.4142135623730951 {
    mantissa /= 2
    exponent += 1
  }
  let z = (mantissa - 1) / (mantissa + 1)
  var sum = 0.0
  for term in stride(from: 21, through: 1, by: -2) {
    sum = sum * z * z + 1 / Double(term)
  }
  return exponent * 0.6931471805599453 + 2 * z * sum
}
