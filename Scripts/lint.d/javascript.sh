# The checks of JavaScript, with Debian's ESLint and TypeScript. Scripts/lint sources it.
# shellcheck disable=SC2154 # that script and common.sh share their variables

# debian_node PROGRAM ARGS...: only Debian's own Node.js finds Debian's modules by itself, and PATH may lead to another.
debian_node() { NODE_PATH=/usr/share/nodejs node "/usr/bin/$1" "${@:2}"; }

# check_types EXEMPT FILE...: TypeScript also checks what the files import. This drops its findings in the files that
# the file EXEMPT lists, except for syntax errors, after which it checks no types at all.
check_types() {
  local status=0
  debian_node tsc --noEmit --allowJs --checkJs --strict --target es2022 --module es2022 --moduleResolution node \
    --lib esnext,dom,dom.iterable --typeRoots "$scratch/no-types" --pretty false Scripts/lint.d/browser.d.ts "${@:2}" \
    >"$scratch/findings" || status=$?
  [[ $status = 0 || ($status -le 2 && -s $scratch/findings) ]] || { cat "$scratch/findings"; return 1; }
  awk -F'(' 'FILENAME == ARGV[1] { exempt[$0]; next }
    /^[^ ]/ { is_shown = !($1 in exempt) || /: error TS(1|8|17|18)[0-9][0-9][0-9]:/ }
    is_shown { print; found = 1 } END { exit found }' "$1" "$scratch/findings"
}

# Takes the files of release 0.5 out of `javascript`, checks the others, and adds the checks that fail to `failed`.
lint_javascript() {
  local file sources=()
  require_commit "${releases[0.5]}"
  git ls-tree -r --name-only "${releases[0.5]}" >"$scratch/exempt"
  mapfile -t javascript < <(realpath -s --relative-to . "${javascript[@]}" | grep -vxFf "$scratch/exempt")
  [ ${#javascript[@]} != 0 ] || return 0
  for file in node /usr/bin/{eslint,tsc}; do
    command -v "$file" >/dev/null || die "${file##*/} is not installed. Run Scripts/install-dependencies."
  done
  debian_node eslint --no-eslintrc --config .eslintrc.json --no-ignore --report-unused-disable-directives \
    --format unix "${javascript[@]}" || failed+=(eslint)
  for file in "${javascript[@]}"; do [[ $file == Tests/* ]] || sources+=("$file"); done
  [ ${#sources[@]} = 0 ] || check_types "$scratch/exempt" "${sources[@]}" || failed+=(tsc)
}
