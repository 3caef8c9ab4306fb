import KubernetesAPI

extension FieldFilter {
  /// Returns the filters for the `spec` and `status` of a custom resource of MetalLB or frr-k8s.
  ///
  /// `SupportBundleContentTests` fails until each field of a CRD is either listed here or declared secret there.
  static func customResource(kind: String) -> [String: FieldFilter] {
    switch kind {
    case "AddressPool":
      [
        "spec": .fields(
          "protocol addresses autoAssign",
          with: [
            "extensions": .fields("replaces"),
            "bgpAdvertisements": .fields(
              "aggregationLength aggregationLengthV6 localPref communities"),
          ]),
        "status": .fields(
          "observedGeneration conflictsWith",
          with: [
            "conditions": .conditions,
            "extensions": .fields("assignedIPv4 assignedIPv6 availableIPv4 availableIPv6"),
          ]),
      ]
    case "BFDProfile":
      [
        "spec": .fields(
          """
          receiveInterval transmitInterval detectMultiplier echoInterval echoMode passiveMode
          minimumTtl
          """), "status": configurationStatus,
      ]
    case "BGPAdvertisement":
      [
        "spec": .fields(
          """
          aggregationLength aggregationLengthV6 localPref asPathPrepend communities
          ipAddressPools peers
          """, whole: "ipAddressPoolSelectors nodeSelectors serviceSelectors",
          with: ["extensions": .fields("med linkBandwidth maxNextHops extendedCommunities")]),
        "status": configurationStatus,
      ]
    case "BGPPeer":
      [
        "spec": .fields(
          """
          myASN peerASN dynamicASN localASN peerAddress interface sourceAddress peerPort
          holdTime keepaliveTime connectTime routerID bfdProfile enableGracefulRestart
          ebgpMultiHop vrf disableMP dualStackAddressFamily
          """, whole: "nodeSelectors",
          with: [
            "password": .hidden, "passwordSecret": .fields("name namespace"),
            "extensions": .fields("ttlSecurityHops gracefulRestartTime connectionMode returnPath"),
          ]), "status": configurationStatus,
      ]
    case "BGPSessionState":
      [
        "status": .fields(
          "bgpStatus bfdStatus node peer vrf",
          with: [
            "extensions": .fields(
              "lastTransitionTime lastError bfdError firstFailureTime pendingSettings")
          ])
      ]
    case "Community":
      [
        "spec": .fields(with: ["communities": .fields("name value")]),
        "status": configurationStatus,
      ]
    case "ConfigurationState":
      [
        "status": .fields(
          "result errorSummary",
          with: [
            "problems": .fields(
              "severity reason field message", with: ["source": .fields("kind name entry")]),
            "conditions": .conditions,
            "extensions": .fields(
              "nodeAddresses nodeSubnets deadNodes",
              with: [
                "quarantined": .fields("address macAddress expirationTime"),
                "contestedServices": .fields("service manager"),
                "failover": .fields(
                  "dataPlane bypass detectionTime",
                  with: ["routers": .fields("peer detectionTime bfd")]),
              ]),
          ])
      ]
    case "FRRConfiguration":
      [
        "spec": .fields(
          whole: "nodeSelector",
          with: [
            "bgp": .fields(with: [
              "routers": .fields(
                "asn id vrf prefixes",
                with: [
                  "imports": .fields("vrf"),
                  "evpn": .fields(
                    "advertiseVNIs advertiseSVI",
                    with: [
                      "l2vnis": .fields("vni rd importRTs exportRTs"),
                      "l3vni": .fields("vni rd importRTs exportRTs advertisePrefixes"),
                    ]),
                  "neighbors": .fields(
                    """
                    asn dynamicASN localASN address interface sourceaddress port holdTime keepaliveTime
                    connectTime ebgpMultiHop bfdProfile enableGracefulRestart dualStackAddressFamily
                    disableMP addressFamilies allowAsIn
                    """,
                    with: [
                      "password": .hidden, "passwordSecret": .fields("name namespace"),
                      "toAdvertise": .fields(with: [
                        "allowed": .fields("prefixes mode"),
                        "withLocalPref": .fields("localPref prefixes"),
                        "withCommunity": .fields("community prefixes"),
                        "withAsPathPrepend": .fields("asPathPrepend prefixes"),
                        "nextHop": .fields("ipv4 ipv6"),
                      ]),
                      "toReceive": .fields(with: [
                        "allowed": .fields("mode", with: ["prefixes": .fields("prefix le ge")])
                      ]),
                    ]),
                ]),
              "bfdProfiles": .fields(
                """
                name receiveInterval transmitInterval detectMultiplier echoInterval echoMode
                passiveMode minimumTtl
                """),
            ]), "raw": .fields("priority", with: ["rawConfig": .hidden]),
          ])
      ]
    case "FRRK8sConfiguration": ["spec": .fields("logLevel")]
    case "FRRNodeState":
      [
        "status": .fields(with: [
          "runningConfig": .hidden, "lastConversionResult": frrResult,
          "lastReloadResult": frrResult,
        ])
      ]
    case "IPAddressPool":
      [
        "spec": .fields(
          "addresses autoAssign avoidBuggyIPs",
          with: [
            "serviceAllocation": .fields(
              "priority namespaces", whole: "namespaceSelectors serviceSelectors"),
            "extensions": .fields("retainFor externalIPs announceForClasses replaces localSharing"),
          ]),
        "status": .fields(
          """
          assignedIPv4 assignedIPv6 availableIPv4 availableIPv6 observedGeneration
          conflictsWith
          """, with: ["conditions": .conditions]),
      ]
    case "L2Advertisement":
      [
        "spec": .fields(
          "ipAddressPools interfaces",
          whole:
            """
            ipAddressPoolSelectors nodeSelectors serviceSelectors preferredNodeSelectors
            """,
          with: [
            "extensions": .fields(
              "duplicateAddressDetection placement onRestart addressResolution",
              with: [
                "returnPath": .fields("gateways"),
                "floatingIPHook": .fields(
                  "secretName", with: ["url": .text { BundleText.origin(ofURL: $0) }]),
              ])
          ]),
        "status": .fields(
          "observedGeneration conflictsWith",
          with: [
            "conditions": .conditions,
            "extensions": .fields(with: [
              "floatingIPs": .fields("address node previousNode number state message")
            ]),
          ]),
      ]
    case "MetalLB":
      [
        "spec": .fields(
          "image logLevel loadBalancerClass bgpBackend speakerGratuitousARPInterval",
          whole:
            """
            nodeSelector speakerTolerations controllerNodeSelector controllerTolerations
            """,
          with: [
            "controllerConfig": podSettings, "speakerConfig": podSettings,
            "frrk8sConfig": .fields("alwaysBlock namespace secretPassthrough"),
            "extensions": .fields(
              "bfdScheduling icmpReplies speakers exclusionLabelPolicy excludedInterfaces",
              whole: "sidecarResources speakerLabels controllerLabels",
              with: [
                "failover": .fields("detection serviceProbes failedNodePods connections drainOn"),
                "returnPaths": .fields("mode firstMarkBit firstTable firstRulePriority"),
              ]),
          ]),
        "status": .fields(
          "observedGeneration",
          with: [
            "conditions": .conditions, "extensions": .fields("version image operatorRevision"),
          ]),
      ]
    case "ServiceBGPStatus": ["status": .fields("node serviceName serviceNamespace peers")]
    case "ServiceL2Status":
      [
        "status": .fields(
          "node serviceName serviceNamespace",
          with: [
            "interfaces": .fields("name"),
            "extensions": .fields(
              "announced",
              with: [
                "conflicts": .fields("address macAddress interface announced"),
                "previous": .fields("node moveTime cause maxDowntime"),
                "addresses": .fields("address term"),
              ]),
          ])
      ]
    default: [:]
    }
  }

  private static let configurationStatus: FieldFilter = .fields(
    "observedGeneration conflictsWith", with: ["conditions": .conditions])

  private static let podSettings: FieldFilter = .fields(
    "priorityClassName runtimeClassName", whole: "affinity resources",
    with: ["annotations": .annotations])

  /// An error from frr-k8s can quote any line of a raw configuration.
  private static let frrResult = FieldFilter.text { $0 == "success" ? $0 : BundleText.replacement }
}
