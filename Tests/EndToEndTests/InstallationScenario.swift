import OperatorRendering

/// Classifies every `sh` block in the README and `docs/installation/` as run or skipped. `ReleaseTests` runs the blocks
/// in ``stages``, and ``skippedSections`` lists the rest with a reason.
enum InstallationScenario {
  /// The `sh` blocks under one heading of a page.
  struct Section: Hashable {
    /// The path of the page, relative to the root of the checkout.
    var page: String
    var heading: String
  }

  struct Step {
    var section: Section
    /// A script that runs after the section's blocks and checks their effect.
    var check: String?

    fileprivate init(_ page: String, _ heading: String, check: String? = nil) {
      section = Section(page: page, heading: heading)
      self.check = check
    }

    /// Returns the section's `sh` blocks, followed by the check script.
    ///
    /// The test builds its own release, so this omits the `hack/image` block, which would compile a release build, and
    /// the example values of `REGISTRY` and `RELEASE`.
    func scripts() throws -> [String] {
      let blocks = try DocumentedCommands(page: section.page).sections
        .filter { $0.heading == section.heading }.flatMap(\.commands)
      return blocks.filter { $0 != "hack/image" }
        .map { $0.replacing(/(?m)^export (REGISTRY|RELEASE)=.*\n/, with: "") }
        + (check.map { [$0] } ?? [])
    }
  }

  static let readme = "README.md"
  static let directory = "docs/installation"

  private static let airGapped = "\(directory)/air-gapped.md"
  private static let gitOps = "\(directory)/gitops.md"
  private static let helm = "\(directory)/helm.md"
  private static let manifest = "\(directory)/manifest.md"
  private static let migration = "\(directory)/migration.md"
  private static let olm = "\(directory)/olm.md"
  private static let openShift = "\(directory)/openshift.md"
  private static let uninstall = "\(directory)/uninstall.md"
  private static let upgrade = "\(directory)/upgrade.md"

  /// A script that waits until the sample Service responds to the lab's client.
  private static let serviceResponseCheck = """
    kubectl wait --for=condition=Available deployment/web --timeout=3m
    until nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 1 "http://${ADDRESSES%%-*}/"; do :; done
    """

  private static let releaseImageCheck = """
    kubectl -n metallb-system get pods -o jsonpath='{..image}' | grep -F "$REGISTRY/metallb@sha256:"
    """

  /// The stages run in order. The steps of one stage are independent, and run concurrently.
  static let stages: [[Step]] = [
    [Step(readme, "Install on a cluster", check: releaseImageCheck)],
    [
      Step(readme, "Example", check: serviceResponseCheck),
      // These repeat the README's installation, so they change nothing.
      Step(manifest, "Install the operator"),
      Step(manifest, "Create the MetalLB resource"),
    ],
    [
      Step(manifest, "Verify a release"),
      Step(manifest, "Verify the installation"),
      Step(
        openShift, "Collect data for a support case",
        check: "tar -xOf must-gather.local.*/*/metallb.tar --wildcards '*/services.json' | grep web"
      ),
      Step(airGapped, "Verify the images"),
      Step(airGapped, "Policies that rewrite images"),
      Step(gitOps, "Customize with kustomize"),
      Step(gitOps, "Verify the installation"),
      Step(upgrade, "Before you begin", check: "grep 'kind: IPAddressPool' metallb-backup.yaml"),
      Step(upgrade, "Verify the upgrade"),
      Step(migration, "Preview the result"),
    ],
    [Step(migration, "Apply the manifest", check: serviceResponseCheck)],
    [Step(uninstall, "Remove the controller and the speakers")],
    [Step(uninstall, "Manifest", check: "! kubectl get namespace metallb-system")],
    [Step(uninstall, "Remove the CRDs of frr-k8s")],
    [Step(uninstall, "Verify the removal")],
    [Step(helm, "Create the namespace")],
    [Step(helm, "From a release")],
    [
      Step(
        helm, "Verify the installation",
        check: """
          kubectl apply -f samples/ipaddresspool.yaml
          helm -n metallb-system list | grep metallb-\(ProductVersion.current)
          \(releaseImageCheck)
          \(serviceResponseCheck)
          """)
    ],
    // The Helm release being replaced comes from this project's chart, not upstream's, so it leaves few objects behind.
    [Step(migration, "Replace the release", check: serviceResponseCheck)],
    [Step(migration, "Verify the migration")],
  ]

  /// The sections that no step runs, each with the reason.
  static let skippedSections: [(section: Section, reason: String)] = [
    (readme, "Try it", "LabDemoTests runs the demo, and hack/test runs this test"),
    (manifest, "Build the image", "needs a release build; hack/release runs hack/image here"),
    (manifest, "Load the image onto the nodes", "needs kind or a shell on each node"),
    (manifest, "Push the image to a registry", "needs skopeo"),
    (manifest, "Customize the manifest", "RenderCommandTests covers render install"),
    (manifest, "Publish a release", "prompts for a password; the test's setup runs hack/release"),
    (helm, "From the checkout", "ChartTests installs this chart"),
    (helm, "Change the values", "ChartTests upgrades the chart with other values"),
    (helm, "Switch between the manifest and the chart", "ChartTests adopts the manifest"),
    (openShift, "Install MetalLB", "needs OpenShift"),
    (openShift, "Verify the installation", "needs OpenShift"),
    (openShift, "Other differences from Kubernetes", "needs OpenShift"),
    (openShift, "MicroShift", "needs MicroShift"),
    (olm, "Build a catalog", "needs opm and podman"),
    (olm, "Subscribe to the operator", "needs OLM"),
    (olm, "Create the MetalLB resource", "needs OLM"),
    (airGapped, "Prepare the files", "needs a release build, skopeo and quay.io"),
    (airGapped, "Push the images and install", "needs skopeo"),
    (airGapped, "Use a pull secret", "needs a registry with credentials"),
    (gitOps, "Flux", "needs Flux"),
    (gitOps, "Argo CD", "needs Argo CD"),
    (gitOps, "Check changes before you merge", "needs a file of changed pools"),
    (upgrade, "Manifest", "UpgradeTests upgrades from the previous release"),
    (upgrade, "Remove the objects of version 1.0.0", "needs an installation of that version"),
    (upgrade, "Helm", "ChartTests upgrades and rolls back the chart"),
    (uninstall, "Helm", "ChartTests uninstalls the chart"),
    (uninstall, "OLM", "needs OLM"),
    (uninstall, "If the namespace is stuck in Terminating", "needs a broken installation"),
    (migration, "Keep custom settings", "needs upstream's workloads"),
    (migration, "Create the MetalLB resource", "needs upstream's workloads"),
    (migration, "Remove unused objects", "needs upstream's manifest"),
    (migration, "Convert your values", "needs a release of upstream's chart"),
    (migration, "Apply the converted values", "needs a release of upstream's chart"),
    (migration, "Convert a legacy ConfigMap", "needs a legacy ConfigMap"),
  ].map { (page: String, heading: String, reason: String) in
    (Section(page: page, heading: heading), reason)
  }
}
