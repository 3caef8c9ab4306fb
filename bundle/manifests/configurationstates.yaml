apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: configurationstates.metallb.io
spec:
  group: metallb.io
  names:
    kind: ConfigurationState
    listKind: ConfigurationStateList
    plural: configurationstates
    singular: configurationstate
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Result
      type: string
      jsonPath: .status.result
    - name: ErrorSummary
      type: string
      jsonPath: .status.errorSummary
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: >-
          ConfigurationState reports whether the controller or a speaker considers the configuration valid. There is one
          ConfigurationState for the controller and one for each speaker. Do not edit this resource.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object's schema.
          kind:
            type: string
            description: Kind of this object, in CamelCase.
          metadata:
            type: object
          status:
            type: object
            description: Result of the component's most recent validation of the configuration.
            properties:
              result:
                type: string
                description: >-
                  Validation result: "Valid" if the component applied the whole configuration, "Invalid" if it rejected
                  at least one resource that affects it, or "Unknown" if it has not validated the configuration yet. The
                  rest of the configuration stays in effect when a resource is rejected.
                enum: [Valid, Invalid, Unknown]
              errorSummary:
                type: string
                description: Configuration errors, one per line. Omitted if the configuration is valid.
              problems:
                type: array
                description: >-
                  Errors and warnings of the conditions in machine-readable form, errors first. Lists up to 32 for each
                  reason and 128 in total. Upstream MetalLB does not report this field.
                maxItems: 128
                items:
                  type: object
                  required: [severity, message]
                  properties:
                    severity:
                      type: string
                      description: Either "Error" or "Warning". Treat other values as warnings.
                    reason:
                      type: string
                      description: Machine-readable reason, in CamelCase. Later versions can add reasons.
                    source:
                      type: object
                      description: Resource that has the problem.
                      properties:
                        kind:
                          type: string
                          description: Kind of the resource.
                        name:
                          type: string
                          description: Name of the resource.
                        entry:
                          type: string
                          description: Part of the resource, such as a pool in a ConfigMap.
                    field:
                      type: string
                      description: Field that has the error, such as "spec.addresses[0]".
                    message:
                      type: string
                      description: Human-readable description, shortened to 1,024 characters.
              conditions:
                type: array
                description: Conditions that list the errors and warnings that the component found in the configuration.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys: [type]
                items:
                  type: object
                  required: [lastTransitionTime, message, reason, status, type]
                  properties:
                    type:
                      type: string
                      description: Name of the condition.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                    status:
                      type: string
                      description: >-
                        Whether the condition applies: True, False, or Unknown.
                      enum: ["True", "False", Unknown]
                    observedGeneration:
                      type: integer
                      description: >-
                        The metadata.generation that the condition is based on. If it is lower than the current
                        generation, the condition is out of date.
                      format: int64
                      minimum: 0
                    lastTransitionTime:
                      type: string
                      description: Time when the status of the condition last changed.
                      format: date-time
                    reason:
                      type: string
                      description: Machine-readable reason for the current status, in CamelCase.
                      minLength: 1
                      maxLength: 1024
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                    message:
                      type: string
                      description: Human-readable details about the current status. Can be empty.
                      maxLength: 32768
              extensions:
                type: object
                description: Status information that upstream MetalLB does not report.
                properties:
                  quarantined:
                    type: array
                    description: >-
                      Addresses that are temporarily excluded from assignment because another host on the network uses
                      them. Reported by the controller only.
                    items:
                      type: object
                      required: [address, macAddress, expirationTime]
                      properties:
                        address:
                          type: string
                          description: Quarantined IP address.
                        macAddress:
                          type: string
                          description: MAC address of the host that uses the IP address.
                        expirationTime:
                          type: string
                          description: Time when the quarantine ends and the address can be assigned again.
                          format: date-time
                  contestedServices:
                    type: array
                    description: >-
                      Up to ten Services whose load balancer status another controller keeps overwriting. Reported by
                      the controller only.
                    items:
                      type: object
                      required: [service]
                      properties:
                        service:
                          type: string
                          description: Namespace and name of the Service, such as "default/web".
                        manager:
                          type: string
                          description: Field manager of the other controller. Omitted if it is unknown.
                  nodeAddresses:
                    type: array
                    description: >-
                      IP addresses that are configured on the network interfaces of this speaker's node, including
                      virtual IPs of keepalived or kube-vip. The controller assigns these addresses only to Services
                      that request them. Reported by speakers only.
                    maxItems: 1024
                    items:
                      type: string
                  nodeSubnets:
                    type: array
                    description: >-
                      IPv4 subnets of the network interfaces on which this speaker can announce, such as 192.0.2.0/24.
                      For layer 2 pools, the controller assigns the network and broadcast addresses of these subnets
                      only to Services that request them. Reported by speakers only.
                    maxItems: 1024
                    items:
                      type: string
                  deadNodes:
                    type: array
                    description: >-
                      Names of the nodes that this speaker has detected as failed. Reported by speakers only.
                    items:
                      type: string
                  failover:
                    type: object
                    description: >-
                      Facts that determine how long clients are affected when a node crashes. "metallb status" and
                      "metallb explain" compute their forecast from them. Reported by speakers only.
                    properties:
                      dataPlane:
                        type: string
                        description: >-
                          Software that handles Service traffic on this speaker's node: "KubeProxyIPTables",
                          "KubeProxyNftables", "KubeProxyIPVS", "OVNSharedGateway", "OVNLocalGateway", "Cilium" or
                          "Unknown".
                      bypass:
                        type: string
                        description: >-
                          Whether this speaker can keep new connections away from the Pods of a failed node: "Active",
                          "Disabled", or the reason why the bypass is inactive, such as "NoKubeProxy".
                      detectionTime:
                        type: string
                        description: Longest time that this speaker needs to detect the crash of another node, such as "4s".
                      routers:
                        type: array
                        description: BGP peers with which this speaker has established a session.
                        items:
                          type: object
                          required: [peer]
                          properties:
                            peer:
                              type: string
                              description: Name of the BGPPeer.
                            detectionTime:
                              type: string
                              description: >-
                                Longest time that the peer needs to detect the crash of this speaker's node. Omitted if
                                the session has neither BFD nor a hold timer.
                            bfd:
                              type: string
                              description: >-
                                State of BFD, "Up" or "Down". Omitted if the BGPPeer has no bfdProfile.
