import Testing

extension SharedLabTests {
  @Suite struct GatewayTests {
    @Test(.timeLimit(.minutes(6)))
    func `A client reaches the Service of each Gateway implementation at the requested address`()
      async throws
    {
      try await Shell.withInstallation { shell in
        try await shell.runQuickStart()
        let first = try await shell.output(
          "kubectl get service web -o jsonpath='{.status.loadBalancer.ingress[0].ip}'")
        let octets = first.split(separator: ".")
        let last = try #require(octets.last.flatMap { Int($0) })
        let addresses = (3...5).map { octets.dropLast().joined(separator: ".") + ".\(last + $0)" }
        try await shell(
          """
          kubectl -n metallb-system patch ipaddresspool default --type=merge \
            -p '{"spec":{"extensions":{"externalIPs":"Request","announceForClasses":["example.com/nginx"]}}}'
          expose() { kubectl expose deployment web --type=LoadBalancer --port=80 --target-port=http "$@"; }
          expose --name=istio --load-balancer-ip=\(addresses[0])
          expose --name=nginx --overrides='{"spec":{"loadBalancerClass":"example.com/nginx"}}'
          kubectl patch service nginx --subresource=status --type=merge \
            -p '{"status":{"loadBalancer":{"ingress":[{"ip":"\(addresses[1])"}]}}}'
          kubectl wait service istio --for=jsonpath='{.status.loadBalancer.ingress}' --timeout=1m
          expose --name=envoy --external-ip=\(addresses[2])
          kubectl wait service envoy --for=jsonpath='{.status.loadBalancer.ingress[0].ip}'=\(addresses[2]) --timeout=1m
          """)
        for address in addresses { try await shell.fetch(address) }
      }
    }
  }
}
