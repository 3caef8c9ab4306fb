# Publishes the user guide to GitHub Pages. In the repository settings, set the Pages source to "GitHub Actions".
name: docs
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
concurrency:
  group: pages
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: read
      pages: read
    steps:
    - uses: actions/checkout@v5
    - id: pages
      uses: actions/configure-pages@v5
    - run: hack/docs build
      env:
        DOCS_SITE_URL: ${{ steps.pages.outputs.base_url }}
    - uses: actions/upload-pages-artifact@v4
      with:
        path: .build/docs/site
  publish:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
    - id: deployment
      uses: actions/deploy-pages@v4
