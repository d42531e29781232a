# Searches for bugs with fresh seeds, which the log shows.
name: Soak

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/test.yml
    with:
      arguments: --suite soak --duration 1h
