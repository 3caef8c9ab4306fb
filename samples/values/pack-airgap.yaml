# Values for an air-gapped installation of the Spectro Cloud Palette pack. The
# namespace labels allow the speaker Pods under Pod Security admission.
# `metallb convert` prints a warning, because the Helm chart does not label the namespace.
pack:
  content:
    images:
    - image: gcr.io/spectro-images-public/packs/metallb/0.13.11/controller:v0.13.11
    - image: gcr.io/spectro-images-public/packs/metallb/0.13.11/speaker:v0.13.11
    - image: gcr.io/spectro-images-public/packs/metallb/0.13.11/frr:8.5.2
    charts:
    - repo: https://metallb.github.io/metallb
      name: metallb
      version: 0.13.11
  namespace: metallb-system
  namespaceLabels:
    "metallb-system": "pod-security.kubernetes.io/warn=privileged,pod-security.kubernetes.io/audit=privileged,pod-security.kubernetes.io/enforce=privileged,pod-security.kubernetes.io/enforce-version=v{{ .spectro.system.kubernetes.version | substr 0 4 }}"
