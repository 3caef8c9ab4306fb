# The user guide. Build it with `hack/docs build`, or preview it with `hack/docs serve`.
site_name: MetalLB in Swift
site_description: A load balancer for bare-metal Kubernetes clusters
site_url: !ENV [DOCS_SITE_URL, '']
site_dir: .build/docs/site
exclude_docs: /requirements.txt

theme:
  name: material
  font: false # Use system fonts, so that the site loads nothing from other hosts.
  icon:
    logo: material/lan
  palette:
  - media: '(prefers-color-scheme: light)'
    scheme: default
    primary: indigo
    toggle: {icon: material/weather-night, name: Switch to dark mode}
  - media: '(prefers-color-scheme: dark)'
    scheme: slate
    primary: indigo
    toggle: {icon: material/weather-sunny, name: Switch to light mode}
  features:
  - content.code.copy
  - navigation.footer
  - navigation.tabs
  - search.highlight
extra_css:
- stylesheets/extra.css

hooks:
- hack/lib/search-hook.py

plugins:
- meta # Applies a directory's .meta.yml to its pages.
- search:
    # Also split at punctuation, so that `loadBalancerIPs` finds `metallb.io/loadBalancerIPs`.
    separator: '[\s\-,:;?=/.()\[\]"]+'
    # Stemming depends on docs/javascripts/search-ranking.js.
    pipeline: [trimmer, stopWordFilter, stemmer]
    fields:
      title: {boost: 3} # With the default of 1000, any word in a heading outranks an exact match in the text.

markdown_extensions:
- tables
- pymdownx.highlight
- pymdownx.superfences
- toc:
    permalink: true
    toc_depth: 3
    # Generate the same anchors as GitHub, so that links work in both places.
    slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

nav:
- Getting started:
  - Overview: index.md
  - getting-started/quick-start.md
  - getting-started/requirements.md
  - getting-started/layer2-tutorial.md
  - getting-started/bgp-tutorial.md
- Concepts:
  - concepts/components.md
  - concepts/address-allocation.md
  - concepts/guarantees.md
  - concepts/layer2.md
  - concepts/bgp.md
  - concepts/traffic-policies.md
- Installation:
  - installation/cli.md
  - installation/manifest.md
  - installation/helm.md
  - installation/openshift.md
  - installation/olm.md
  - installation/air-gapped.md
  - installation/gitops.md
  - installation/upgrade.md
  - installation/uninstall.md
  - installation/migration.md
  - installation/return.md
- Configuration:
  - configuration/metallb.md
  - configuration/pools.md
  - configuration/addresspool.md
  - configuration/status.md
  - configuration/services.md
  - configuration/gateway-api.md
  - configuration/layer2.md
  - configuration/bgp-peers.md
  - configuration/bgp-advertisements.md
  - configuration/bfd.md
  - configuration/backends.md
  - configuration/routers.md
  - configuration/several-networks.md
  - configuration/host-firewalls.md
  - configuration/cilium-and-calico.md
  - configuration/home-networks.md
- Operations:
  - operations/production.md
  - operations/ingress.md
  - operations/cli-tools.md
  - operations/monitoring.md
  - operations/runbooks.md
  - operations/connection-handover.md
  - operations/failover.md
  - operations/sizing.md
  - operations/troubleshooting.md
  - operations/questions.md
  - operations/security.md
- Reference:
  - Custom resources: reference/crds.md
  - Annotations: reference/annotations.md
  - Metrics: reference/metrics.md
  - Events and conditions: reference/events.md
  - Command line: reference/cli.md
  - reference/cluster-connection.md
  - JSON output: reference/json-output.md
  - Operator environment: reference/operator-environment.md
  - Helm values: reference/helm-values.md
  - reference/permissions.md
  - reference/configuration-rules.md
  - reference/selection.md
  - reference/node-rules.md
  - reference/forecast.md
  - reference/network-equipment.md
  - reference/limits.md
  - reference/release-contents.md
  - reference/tested.md
  - reference/differences.md
  - reference/stability.md
- Development:
  - development/code-tour.md
  - development/testing.md
  - development/cluster-tests.md
  - development/workstations.md
  - development/lab.md
  - development/design.md
  - development/benchmarks.md
