apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: bfdprofiles.metallb.io
  annotations:
    argocd.argoproj.io/sync-wave: "-1"
    argocd.argoproj.io/compare-options: IgnoreExtraneous
    argocd.argoproj.io/sync-options: Prune=false
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
spec:
  group: metallb.io
  names:
    categories:
    - metallb-config
    kind: BFDProfile
    listKind: BFDProfileList
    plural: bfdprofiles
    singular: bfdprofile
  scope: Namespaced
  versions:
  - name: v1beta1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Passive Mode
      type: boolean
      jsonPath: .spec.passiveMode
    - name: Transmit Interval
      type: integer
      jsonPath: .spec.transmitInterval
    - name: Receive Interval
      type: integer
      jsonPath: .spec.receiveInterval
    - name: Multiplier
      type: integer
      jsonPath: .spec.detectMultiplier
    - name: Ready
      type: string
      jsonPath: .status.conditions[?(@.type=="Ready")].status
    - name: Reason
      type: string
      jsonPath: .status.conditions[0].reason
    - name: Message
      type: string
      jsonPath: .status.conditions[0].message
      priority: 10
    - name: Age
      type: date
      jsonPath: .metadata.creationTimestamp
    schema:
      openAPIV3Schema:
        type: object
        description: BFDProfile defines the timers and options for Bidirectional Forwarding Detection (BFD, RFC 5880), which detects a failed BGP peer much faster than the BGP hold timer. To use a profile, set spec.bfdProfile of a BGPPeer to its name.
        properties:
          apiVersion:
            type: string
            description: API group and version of this object's schema.
          kind:
            type: string
            description: Kind of this object, in CamelCase.
          metadata:
            type: object
          spec:
            type: object
            description: Timers and options of the BFD sessions that use this profile.
            default: {}
            properties:
              receiveInterval:
                type: integer
                description: Minimum interval at which the node can receive BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
                format: int32
                minimum: 10
                maximum: 60000
              transmitInterval:
                type: integer
                description: Minimum interval at which the node sends BFD control packets, in milliseconds, from 10 to 60000. Defaults to 300.
                format: int32
                minimum: 10
                maximum: 60000
              detectMultiplier:
                type: integer
                description: Number of consecutive missed control packets, from 2 to 255, after which the peer declares the session down. Defaults to 3. The peer's detection time is this number multiplied by the negotiated transmit interval.
                format: int32
                minimum: 2
                maximum: 255
              echoInterval:
                type: integer
                description: Minimum interval between BFD echo packets, in milliseconds, from 10 to 60000. Defaults to 50. The node sends echo packets only if echoMode is true, but the interval always applies to the peer's echo packets.
                format: int32
                minimum: 10
                maximum: 60000
              echoMode:
                type: boolean
                description: Whether the node sends BFD echo packets, which the peer loops back. Echo mode is not available on multihop sessions, and the FRR backends support it for IPv4 only. Defaults to false.
              passiveMode:
                type: boolean
                description: Whether the node waits for the peer to send the first BFD control packet. At least one side of a session must be active. Defaults to false.
              minimumTtl:
                type: integer
                description: Lowest TTL that is accepted in incoming BFD control packets, from 1 to 254. Applies to multihop sessions only. If omitted, the native backend accepts any TTL, and FRR requires 254.
                format: int32
                minimum: 1
                maximum: 254
          status:
            type: object
            default:
              observedGeneration: -1
            description: Whether the controller accepted the resource.
            properties:
              observedGeneration:
                type: integer
                format: int64
                description: The metadata.generation that the conditions describe, or -1 before the first report.
              conflictsWith:
                type: array
                description: Up to 16 resources that conflict with this one and take precedence, each as KIND/NAME.
                maxItems: 16
                items:
                  type: string
              conditions:
                type: array
                description: Conditions of the resource. Ready is True if the current spec is accepted. Otherwise, the message explains why, and either Reconciling (a referenced object is missing) or Stalled (any other error) is True. While no controller evaluates the resource, Unserved or Unverified replaces these conditions.
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
                items:
                  type: object
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  properties:
                    type:
                      type: string
                      description: Name of the condition.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                    status:
                      type: string
                      description: 'Whether the condition applies: True, False, or Unknown.'
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                    observedGeneration:
                      type: integer
                      description: The metadata.generation that the condition is based on. If it is lower than the current generation, the condition is out of date.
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
