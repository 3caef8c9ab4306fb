import Testing

/// Tests the controller's command line, as used in upstream's manifests.
@Suite(.timeLimit(.minutes(2))) struct ControllerCommandTests {
  @Test(arguments: [
    "--port=7472", "--port=0", "--namespace=metallb-system", "--ml-secret-name=memberlist",
    "--deployment=controller", "--pod-name=controller-1", "--log-level=all", "--log-level=none",
    "--pprof-bind-address=127.0.0.1:6060", "--health-probe-port=17472",
    "--disable-cert-rotation=true", "--disable-cert-rotation", "--cert-dir=/certs",
    "--cert-service-name=metallb-webhook-service", "--webhook-secret=metallb-webhook-cert",
    "--webhook-mode=enabled", "--webhook-mode=disabled", "--webhook-mode=onlywebhook",
    "--webhook-http2=false", "--webhook-http2", "--lb-class=example.com/metallb",
    "--tls-min-version=VersionTLS12", "--tls-curve-preferences=29,23",
    "--metrics-cert-dir=/metrics-certs", "--config=config",
  ])
  func `Every flag is accepted`(flag: String) {
    #expect(ParsedCommand("controller", [flag]).isAccepted)
  }

  @Test(arguments: [
    "--log-level=loud", "--webhook-mode=some", "--port=70000", "--tls-min-version=VersionTLS9",
    "--tls-cipher-suites=AES", "--tls-curve-preferences=29,29",
    "--tls-curve-preferences=0",
  ])
  func `An invalid flag value is rejected`(flag: String) {
    #expect(ParsedCommand("controller", [flag]).error != "")
  }

  @Test(arguments: [
    ["TLS_CIPHER_SUITES": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"],
    [
      "TLS_CIPHER_SUITES": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
      "TLS_MIN_VERSION": "VersionTLS13",
    ],
    ["TLS_CIPHER_SUITES": "AES", "TLS_MIN_VERSION": "1.2", "TLS_CURVE_PREFERENCES": "29,29"],
  ])
  func `An invalid environment variable is tolerated`(variables: [String: String]) {
    let command = ParsedCommand("controller", ["--webhook-mode=onlywebhook"], variables: variables)
    #expect(command.isAccepted)
  }

  @Test(arguments: ["", "VersionTLS12", "VersionTLS13"])
  func `Cipher suites are accepted with every minimum version`(version: String) {
    let command = ParsedCommand(
      "controller", ["--tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"],
      variables: ["TLS_MIN_VERSION": version])
    #expect(command.isAccepted)
  }
}
