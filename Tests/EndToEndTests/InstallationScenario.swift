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
    /// The test builds its own release, so this omits the `podman build` block, which would compile a release build, and
    /// the example values of `REGISTRY` and `RELEASE`.
    func scripts() throws -> [String] {
      let blocks = try DocumentedCommands(page: section.page).sections
        .filter { $0.heading == section.heading }.flatMap(\.commands)
      return blocks.filter { !$0.hasPrefix("podman build") }
        .map { $0.replacing(/(?m)^export (REGISTRY|RELEASE)=.*\n/, with: "") }
        + (check.map { [$0] } ?? [])
    }
  }

  static let readmePage = "README.md"
  static let guideDirectory = "docs/installation"

  private static let airGappedPage = "\(guideDirectory)/air-gapped.md"
  private static let cliPage = "\(guideDirectory)/cli.md"
  private static let gitOpsPage = "\(guideDirectory)/gitops.md"
  private static let helmPage = "\(guideDirectory)/helm.md"
  private static let manifestPage = "\(guideDirectory)/manifest.md"
  private static let migrationPage = "\(guideDirectory)/migration.md"
  private static let olmPage = "\(guideDirectory)/olm.md"
  private static let openShiftPage = "\(guideDirectory)/openshift.md"
  private static let uninstallPage = "\(guideDirectory)/uninstall.md"
  private static let upgradePage = "\(guideDirectory)/upgrade.md"

  /// A script that waits until the sample Service responds to the lab's client.
  static let serviceResponseCheck = """
    kubectl wait --for=condition=Available deployment/web --timeout=3m
    until nsenter --net="$CLIENT" curl --silent --fail --noproxy '*' --max-time 1 "http://${ADDRESSES%%-*}/"; do :; done
    """

  private static let releaseImageCheck = """
    kubectl -n metallb-system get pods -o jsonpath='{..image}' | grep -F "$REGISTRY/metallb:v\(ProductVersion.current)@sha256:"
    """

  /// The stages run in order. The steps of one stage are independent, and run concurrently.
  static let stages: [[Step]] = [
    [Step(readmePage, "Install on a cluster", check: releaseImageCheck)],
    [
      // These repeat the README's installation, so they change nothing.
      Step(manifestPage, "Install the operator"),
      Step(
        manifestPage, "Create the MetalLB resource",
        check: """
          kubectl apply -f samples/ipaddresspool.yaml -f samples/service.yaml
          \(serviceResponseCheck)
          """),
    ],
    [
      Step(manifestPage, "Verify a release"),
      Step(manifestPage, "Verify the installation"),
      Step(
        openShiftPage, "Collect data for a support case",
        check: "tar -xOf must-gather.local.*/*/metallb.tar --wildcards '*/services.json' | grep web"
      ),
      Step(airGappedPage, "Verify the images"),
      Step(airGappedPage, "Policies that rewrite images"),
      Step(gitOpsPage, "Customize with kustomize"),
      Step(gitOpsPage, "Verify the installation"),
      Step(
        upgradePage, "Before you begin", check: "grep 'kind.: .IPAddressPool' metallb-backup.json"),
      Step(upgradePage, "Verify the upgrade"),
      Step(migrationPage, "Preview the result"),
    ],
    [Step(migrationPage, "Apply the manifest", check: serviceResponseCheck)],
    [Step(uninstallPage, "Remove the controller and the speakers")],
    [Step(uninstallPage, "Manifest", check: "! kubectl get namespace metallb-system")],
    [Step(uninstallPage, "Remove the CRDs of frr-k8s")],
    [Step(uninstallPage, "Verify the removal")],
    [Step(helmPage, "Create the namespace")],
    [
      Step(
        helmPage, "Add pools and peers",
        check: #"sed -i "s/192.0.2.240-192.0.2.250/$ADDRESSES/" values.yaml"#)
    ],
    [Step(helmPage, "From a release")],
    [
      Step(
        helmPage, "Verify the installation",
        check: """
          helm -n metallb-system list | grep metallb-\(ProductVersion.current)
          \(releaseImageCheck)
          \(serviceResponseCheck)
          """)
    ],
    // The Helm release being replaced comes from this project's chart, not upstream's, so it leaves few objects behind.
    [Step(migrationPage, "Save the release")],
    [Step(migrationPage, "Check the values")],
    [Step(migrationPage, "Replace the speakers", check: serviceResponseCheck)],
    [Step(migrationPage, "Verify the migration")],
  ]

  /// The sections that no step runs, each with the reason.
  static let skippedSections: [(section: Section, reason: String)] = [
    (readmePage, "Expose a Service", "QuickStartTests runs it"),
    (readmePage, "Uninstall", "QuickStartTests runs it"),
    (
      readmePage, "Try it without a cluster",
      "LabDemoTests runs the demo, and hack/test runs this test"
    ),
    (manifestPage, "Build the image", "needs a release build; hack/release runs hack/image here"),
    (manifestPage, "Load the image onto the nodes", "needs kind or a shell on each node"),
    (manifestPage, "Push the image to a registry", "needs podman"),
    (manifestPage, "Customize the manifest", "RenderCommandTests covers render install"),
    (
      manifestPage, "Publish a release",
      "prompts for a password; the test's setup runs hack/release"
    ),
    (cliPage, "Install MetalLB", "QuickStartTests and InstallerTests run this command"),
    (cliPage, "Uninstall MetalLB", "QuickStartTests and InstallerTests run this command"),
    (helmPage, "From the checkout", "ChartTests installs this chart"),
    (helmPage, "Change the values", "ChartTests upgrades the chart with other values"),
    (helmPage, "Switch between the manifest and the chart", "ChartTests adopts the manifest"),
    (openShiftPage, "Install MetalLB", "needs OpenShift"),
    (openShiftPage, "Verify the installation", "needs OpenShift"),
    (openShiftPage, "Gateway modes", "needs the Cluster Network Operator"),
    (openShiftPage, "Use a second interface", "needs the Cluster Network Operator"),
    (openShiftPage, "Choose a BGP backend", "needs the Cluster Network Operator"),
    (openShiftPage, "Other differences from Kubernetes", "needs OpenShift"),
    (openShiftPage, "MicroShift", "needs MicroShift"),
    (olmPage, "Build a catalog", "needs opm and podman"),
    (olmPage, "Subscribe to the operator", "needs OLM"),
    (olmPage, "Create the MetalLB resource", "needs OLM"),
    (airGappedPage, "Prepare the files", "needs a release build, skopeo and quay.io"),
    (airGappedPage, "Push the images and install", "needs skopeo"),
    (airGappedPage, "Use a pull secret", "needs a registry with credentials"),
    (gitOpsPage, "Flux", "needs Flux"),
    (gitOpsPage, "Argo CD", "ArgoCDTests runs it"),
    (gitOpsPage, "Check changes before you merge", "needs a file of changed pools"),
    (upgradePage, "Manifest", "UpgradeTests upgrades from the previous release"),
    (upgradePage, "Helm", "ChartTests upgrades and rolls back the chart"),
    (upgradePage, "Restore the configuration", "InstallerTests runs these commands"),
    (uninstallPage, "Remove a second installation", "InstallerTests runs these commands"),
    (uninstallPage, "Helm", "ChartTests uninstalls the chart"),
    (uninstallPage, "Keep the workloads running", "the operator's tests orphan the workloads"),
    (uninstallPage, "OLM", "needs OLM"),
    (uninstallPage, "If the namespace is stuck in Terminating", "needs a broken installation"),
    (migrationPage, "List the unused objects", "needs upstream's manifest"),
    (migrationPage, "Keep custom settings", "needs upstream's workloads"),
    (migrationPage, "Create the MetalLB resource", "needs upstream's workloads"),
    (migrationPage, "Remove unused objects", "needs upstream's manifest"),
    (migrationPage, "Upgrade the release", "needs a release of upstream's chart"),
    (migrationPage, "Convert a vendor pack", "ChartTests converts the sample packs"),
    (migrationPage, "Convert a legacy ConfigMap", "needs a legacy ConfigMap"),
  ].map { (page: String, heading: String, reason: String) in
    (Section(page: page, heading: heading), reason)
  }
}
