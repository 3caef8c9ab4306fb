# The sections whose commands test_installation_guide.py does not run, by page and heading, each with the reason.
README:
  Expose a Service: test_quick_start.py runs it
  Uninstall: test_quick_start.py runs it
  Try it without a cluster: test_demo.py runs the demo
manifest:
  Build the image: needs a release build; hack/release runs hack/image instead
  Load the image onto the nodes: needs a shell on each node
  Push the image to a registry: needs podman
  Customize the manifest: RenderCommandTests covers render install
  Publish a release: prompts for a password; the test's setup runs hack/release
cli:
  Install MetalLB: test_tutorials.py runs this command
  Repair an installation: test_repair.py repairs with this command
  Uninstall MetalLB: test_tutorials.py runs this command
helm:
  From the checkout: the chart tests install this chart
  Change the values: the chart tests upgrade with other values
  Switch between the manifest and the chart: the chart tests adopt the manifest
openshift:
  Install MetalLB: needs podman; test_quick_start.py installs this manifest
  Use the Kubernetes manifest: test_older_procedures.py runs it
  Gateway modes: needs the Cluster Network Operator
  Choose a BGP backend: needs the Cluster Network Operator
  Other differences from Kubernetes: needs OpenShift
olm:
  Build a catalog: needs opm and podman
  Subscribe to the operator: needs OLM
  Create the MetalLB resource: needs OLM
  Install with OLM v1: needs OLM v1; test_olm_v1.py checks the samples
air-gapped:
  Prepare the files: needs a release build, skopeo and the internet
  Push the images and install: needs skopeo
  Use a pull secret: needs a registry with credentials
gitops:
  Flux: needs Flux
  Argo CD: test_argocd.py runs it
  Check changes before you merge: test_plan_files.py runs it
uninstall:
  Remove a second installation: the installer tests run it
  Helm: the chart tests uninstall the chart
  Keep the workloads running: the operator's tests orphan the workloads
  OLM: needs OLM
  OLM v1: needs OLM v1
  If the namespace is stuck in Terminating: needs a broken installation
migration:
  List the unused objects: test_manifest_round_trip.py runs it
  Keep custom settings: the operator's tests force a takeover
  Create the MetalLB resource: test_manifest_round_trip.py runs it
  If the dry run rejects a probe: test_manifest_round_trip.py runs it if upstream has such a probe
  Remove unused objects: test_manifest_round_trip.py runs it
  Resume an interrupted migration: test_chart_round_trip.py runs it
  Convert a vendor pack: the chart tests convert the sample packs
  Convert a legacy ConfigMap: needs a legacy ConfigMap
return:
  Download upstream's chart: test_chart_round_trip.py runs it
  Remove the Helm release: test_chart_round_trip.py runs it
  Restart the chart's speakers with frr-k8s: test_chart_round_trip.py runs it
  Return to upstream's chart: test_chart_round_trip.py runs it
  Finish the return: test_chart_round_trip.py runs it
  Remove the operator's CRD: test_chart_round_trip.py runs it
  Save the MetalLB resource: test_manifest_round_trip.py runs it
  Remove the manifest: test_manifest_round_trip.py runs it
  Abandon an incomplete migration: test_manifest_round_trip.py runs it
  Return to upstream's manifest: test_manifest_round_trip.py runs it
  Restart the speakers with frr-k8s: test_manifest_round_trip.py runs it
  Return to upstream's operator: test_manifest_round_trip.py runs it
