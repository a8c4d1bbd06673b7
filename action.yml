name: Install localhsm
description: Builds and caches the localhsm package, and installs it on an Ubuntu or Debian runner.

inputs:
  cache:
    description: Set to false to build the package in every job instead of using the GitHub Actions cache.
    default: 'true'

outputs:
  cache-hit:
    description: True if the package was restored from the cache.
    value: ${{ steps.restore.outputs.cache-hit == 'true' }}

# Values reach the shell only through environment variables, so that they are never parsed as commands.
runs:
  using: composite
  steps:
    - name: Identify the localhsm package
      id: package
      shell: sh
      env:
        INPUT_CACHE: ${{ inputs.cache }}
      run: sh "$GITHUB_ACTION_PATH/packaging/github-action.sh" identify

    - name: Restore the package from the cache
      id: restore
      if: inputs.cache == 'true'
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.package.outputs.directory }}
        key: ${{ steps.package.outputs.key }}

    - name: Build the package
      if: steps.restore.outputs.cache-hit != 'true'
      shell: sh
      run: sh "$GITHUB_ACTION_PATH/packaging/github-action.sh" build

    - name: Install the package
      shell: sh
      run: sh "$GITHUB_ACTION_PATH/packaging/github-action.sh" install

    # Save now rather than after the job, so that failing tests don't cause another build.
    - name: Save the package to the cache
      if: inputs.cache == 'true' && steps.restore.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.package.outputs.directory }}
        key: ${{ steps.package.outputs.key }}
