#!/usr/bin/env bash
# The commands `./dev test`, `extended`, `races` and `lint`. ./dev sources this file, and provides the set-up and build
# functions. Labels decide which tests a suite runs, and what it installs and builds for them (register.cmake).

# ---------------------------------------------------------------- the report

stage_times=()
test_times=()
skipped=()
failures=()

# stage <name> <command>...: runs the command, and records its duration for the report.
stage() {
    local name=$1 start=$SECONDS status
    shift
    "$@"
    status=$?
    stage_times+=("$(time_line $((SECONDS - start)) "$name")")
    ((status == 0)) || failures+=("$name")
    return $status
}

time_line() { printf '%3d:%02d  %s\n' $(($1 / 60)) $(($1 % 60)) "$2"; }

# Adds the times, skipped cases and failures of a preset's last ctest run to the report.
record_results() {
    local preset=$1 records=build/$1/Testing/Temporary
    [[ -f $records/LastTest.log ]] || return 0
    mapfile -t -O ${#test_times[@]} test_times < <(
        awk -v preset="$preset" '/^[0-9]+\/[0-9]+ Test: / { test = $3 } /^Test time = / { print $4, preset, test }' "$records/LastTest.log"
    )
    # Node and Boost.Test mark skipped and failed cases with these texts.
    mapfile -t -O ${#skipped[@]} skipped < <(
        awk -v preset="$preset" '/^[0-9]+\/[0-9]+ Test: / { test = $3 }
            /# this machine |is skipped because this machine / { $1 = $1; print preset " " test ": " $0 }' "$records/LastTest.log"
    )
    [[ -f $records/LastTestsFailed.log ]] || return 0
    failures+=("$(
        grep -a -A 1 --no-group-separator -E '^✖ .*ms\)$|error: in "' "$records/LastTest.log" |
            awk 'NF && !seen[$0]++' | cut -c 1-200 | tail -n 30
        sed "s/^[0-9]*:/$preset: /" "$records/LastTestsFailed.log"
    )")
}

report_times() {
    say "slowest tests, in seconds"
    printf '%s\n' "${test_times[@]}" | sort -rn | head -n 10 | awk 'NF { printf "%6.1f  %-8s %s\n", $1, $2, $3 }'
    say "stages, in minutes"
    printf '%s\n' "${stage_times[@]}"
    time_line $SECONDS total
}

# Fails if any stage has failed.
report_results() {
    if ((${#skipped[@]})); then
        say "skipped, because this machine lacks a tool or a privilege"
        printf '%s\n' "${skipped[@]}"
    fi
    ((${#failures[@]})) || return 0
    say "failed"
    printf '%s\n' "${failures[@]}"
    return 1
}

# ---------------------------------------------------------------- lints

lint_text() {
    local status=0 script
    say "linting"
    for script in check_format check_comments check_documents check_reference check_layers check_scripts check_sql_revision check_version; do
        python3 "tests/lint/$script.py" || status=1
    done
    (cd web && npm run --silent check) || status=1
    (cd tests && node ../web/lint.mjs) || status=1
    return $status
}

lint_workflow() {
    if command -v actionlint >/dev/null; then
        actionlint .github/workflows/*.yml
    else
        skipped+=("the check of the GitHub workflow needs actionlint, or micromamba to install it")
    fi
}

# Huge pages make clang-tidy faster.
lint_cpp() { configure dev && GLIBC_TUNABLES=glibc.malloc.hugetlb=1 python3 tests/lint/check_tidy.py "$@"; }

lint_except_cpp() {
    stage "lint: set-up" setup_full_lint
    stage "lint: text" lint_text
    stage "lint: the types of the example" web/tenants-example/node_modules/.bin/tsc --project web/tenants-example
    lint_workflow || failures+=("lint: the GitHub workflow")
}

# full_lint [--all]
full_lint() {
    lint_except_cpp
    stage "lint: clang-tidy" lint_cpp "$@"
}

command_lint() {
    [[ $* == "" || $* == --all ]] || fail "the only option of ./dev lint is --all"
    full_lint "$@"
    report_results
}

# ---------------------------------------------------------------- running a selection of tests

# Sets `tools` and `targets` to what the tests that these ctest options select need.
# select_tests <preset> [ctest's option...]
select_tests() {
    local preset=$1 labels
    shift
    configure "$preset" || return 1
    labels=$(ctest --preset "$preset" --print-labels "$@") || return 1
    mapfile -t tools < <(sed -n 's/^ *tool://p' <<<"$labels")
    mapfile -t targets < <(sed -n 's/^ *target://p' <<<"$labels")
    ((${#targets[@]})) || fail "no test matches; to list the tests, run: ./dev test --list"
}

# prepare_tests <preset> [ctest's option...]
prepare_tests() {
    setup_build
    build_web && select_tests "$@" && setup_tools "${tools[@]}"
}

# build_targets <preset>
build_targets() {
    say "building $1: ${targets[*]}"
    cmake --build --preset "$1" --target "${targets[@]}"
}

# run_tests <preset> [ctest's option...]
run_tests() {
    local preset=$1 status
    shift
    say "testing $preset"
    rm -f "build/$preset"/Testing/Temporary/LastTest*.log
    ctest --preset "$preset" --no-label-summary --parallel "${test_slots:?}" "$@"
    status=$?
    record_results "$preset"
    return $status
}

# build_and_test <preset> [ctest's option...]
build_and_test() {
    stage "$1: set-up" prepare_tests "$@" && stage "$1: build" build_targets "$1" && stage "$1: tests" run_tests "$@"
}

# ---------------------------------------------------------------- ./dev test

# Starts a command at the lowest priority, so that it uses the processor time that the following stages leave unused.
start_in_idle_time() {
    {
        local self=$BASHPID
        renice -n 19 -p "$self" >/dev/null
        "$@"
    } >build/idle.log 2>&1 &
    idle_job=$!
}

finish_idle_job() {
    local status
    say "waiting for the background job"
    wait "$idle_job"
    status=$?
    cat build/idle.log
    return $status
}

# The builds and the C++ lints start beside the stages before them, which often wait or use only one processor. The release
# tests come first, because they find most faults.
test_everything() {
    local has_asan=true has_release=true
    stage "set-up for the build" setup_build
    { stage "web: build" build_web && stage "release: configure" select_tests release -L build:release; } || {
        full_lint
        return
    }
    start_in_idle_time build_targets release
    lint_except_cpp
    stage "set-up for the tests" setup_all
    stage "asan: configure" select_tests asan -L build:asan || has_asan=false
    stage "release: build, the part after the set-up" finish_idle_job || has_release=false
    start_in_idle_time build_targets asan
    $has_release && stage "release: tests" run_tests release -L build:release
    stage "asan: build, the part after the release tests" finish_idle_job || has_asan=false
    start_in_idle_time lint_cpp
    $has_asan && stage "asan: tests" run_tests asan -L build:asan
    stage "lint: clang-tidy, the part after the asan tests" finish_idle_job
}

# A failed lint, compilation or test does not end the run, so that one report shows every fault.
# test_all [lint | sanitizers | release]
test_all() {
    export STREAMLD_REQUIRE_TOOLS=1
    case $* in
    '') test_everything ;;
    lint) full_lint ;;
    sanitizers) build_and_test asan -L build:asan ;;
    release) build_and_test release -L build:release ;;
    *) fail "the parts of ./dev test --all are lint, sanitizers and release" ;;
    esac
    report_times
    report_results
}

# Occupies a processor until this script ends.
keep_busy() {
    while kill -0 $$ 2>/dev/null; do :; done &
    busy_loop=$!
    trap 'kill "$busy_loop" 2>/dev/null' EXIT
}

# A file passes even if no title in it matches, so this prints how many cases each file has run.
report_cases() {
    say "cases that match '$STREAMLD_CASE'"
    awk '/^[0-9]+\/[0-9]+ Test: / { test = $3 } /^ℹ (pass|fail) [1-9]/ { print test ": " $3 " " $2 "ed"; found = 1 } END { exit !found }' \
        build/release/Testing/Temporary/LastTest.log || failures+=("no Node test case has a matching title")
}

# Prints the names of the tests that match a regular expression.
list_tests() {
    ctest --preset release --show-only --fixture-exclude-any . --tests-regex "$1" 2>/dev/null | sed -n 's/^ *Test *#[0-9]*: //p'
}

# Sets `pattern` to one regular expression for all arguments, each of which must match a test.
# combine_names <regular expression or path>...
combine_names() {
    local name expression
    pattern=
    setup_build
    configure release || exit 1
    for name in "$@"; do
        expression=$(sed -E 's,^(.*/)?tests/,^,; s,/,[.],g; s,(.*)[.](test[.]mjs|cpp)$,\1$|\1[.]postgres$,' <<<"$name")
        [[ -n $(list_tests "$expression") ]] || fail "no test matches '$name'; to see all names, run: ./dev test --list"
        pattern+=${pattern:+|}$expression
    done
}

# test_named [--list] [--case TITLE] [--repeat N] [--busy] [--stall] NAME... [-- ctest's option...]
test_named() {
    local repeat=() names=() pattern selection is_listing=false is_busy=false is_stalled=false
    while (($#)); do
        case $1 in
        --list) is_listing=true ;;
        --busy) is_busy=true ;;
        --stall) is_stalled=true ;;
        --case)
            export STREAMLD_CASE=${2:-}
            shift
            ;;
        --repeat)
            [[ ${2:-} =~ ^[1-9][0-9]*$ ]] || fail "--repeat takes a number: ./dev test --repeat 20 NAME"
            repeat=(--repeat "until-fail:$2")
            shift
            ;;
        --) shift && break ;;
        -*) fail "$1 is not an option of ./dev test; see ./dev help" ;;
        *) names+=("$1") ;;
        esac
        shift
    done
    ((${#names[@]})) || $is_listing || fail "say which tests: ./dev test --repeat 20 --busy NAME"
    combine_names "${names[@]:-.}"
    if $is_listing; then
        list_tests "$pattern"
        return
    fi
    selection=(--tests-regex "$pattern" "$@")
    { prepare_tests release "${selection[@]}" && build_targets release; } || exit 1
    if $is_stalled; then
        cmake --build --preset release --target stall_points || exit 1
        export LD_PRELOAD=$PWD/build/release/tests/libstall_points.so
    fi
    $is_busy && keep_busy
    stage "release: tests" run_tests release "${repeat[@]}" "${selection[@]}"
    [[ -z ${STREAMLD_CASE:-} ]] || report_cases
    report_results
}

# Prints a hash of every source file and the compiler's version, or nothing without git.
fingerprint() {
    git rev-parse --git-dir >/dev/null 2>&1 || return 0
    {
        git ls-files -z --cached --others --exclude-standard | sort -z | xargs -0 sha256sum 2>/dev/null
        g++ --version
    } | sha256sum
}

# report_omissions <suite>
report_omissions() {
    say "not run"
    [[ $1 == broad ]] || echo "./dev test --broad adds the text lints, and most other end-to-end tests on SQLite."
    echo "./dev test --all adds Postgres, a browser, proxies, the manual's examples and the sanitizers."
}

# test_on_sqlite [--broad] [--again]
test_on_sqlite() {
    local suite=quick may_skip=true option selection record before linter=
    for option in "$@"; do
        case $option in
        --broad) suite=broad ;;
        --again) may_skip=false ;;
        *) fail "$option cannot be combined with $1; see ./dev help" ;;
        esac
    done
    selection=(-L "build:$suite" --fixture-exclude-any postgres)
    record=build/test.$suite.green
    setup_build
    before=$(fingerprint)
    if $may_skip && [[ -n $before && -x build/release/streamld && $(head -n 1 "$record" 2>/dev/null) == "$before" ]]; then
        say "$(tail -n 1 "$record"), and nothing has changed since; add --again to run it anyway"
        report_omissions "$suite"
        return
    fi
    rm -f "$record"
    prepare_tests release "${selection[@]}" || exit 1
    if [[ $suite == broad ]]; then
        setup_lint
        lint_text & # A rebuild after a small change leaves a processor free.
        linter=$!
    fi
    stage "release: build" build_targets release &&
        STREAMLD_TEST_STORE=sqlite STREAMLD_SLOW=1 stage "release: tests" run_tests release "${selection[@]}"
    [[ -z $linter ]] || wait "$linter" || failures+=("the lints; ./dev format fixes faults in formatting, and ./dev lint shows the others")
    report_results || exit 1
    if [[ -n $before && $(fingerprint) == "$before" ]]; then
        printf '%s\n%s\n' "$before" "the $suite suite passed on $(date '+%F at %T')" >"$record"
    fi
    say "the $suite suite passed in $((SECONDS / 60)) min $((SECONDS % 60)) s"
    report_omissions "$suite"
}

command_test() {
    case ${1:-} in
    --all) test_all "${@:2}" ;;
    --help) usage | grep '^./dev test' ;;
    --again | --broad | '') test_on_sqlite "$@" ;;
    *) test_named "$@" ;;
    esac
}

# ---------------------------------------------------------------- ./dev extended

command_extended() {
    (($# == 0)) || fail "./dev extended takes no arguments; to run one of its tests, use ./dev test NAME"
    export STREAMLD_REQUIRE_TOOLS=1
    build_and_test release -L extended:release
    build_and_test asan -L extended:asan
    report_times
    report_results
}

# ---------------------------------------------------------------- ./dev races

# command_races [NAME [ctest's option...]]
command_races() {
    [[ ${1:-} != -* ]] || fail "races takes the name of tests, or nothing; see ./dev help"
    (($#)) || set -- . -L build:tsan
    build_and_test tsan -R "$@"
    report_results
}
