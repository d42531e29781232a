# Summarizes Surefire's XML reports, given on standard input, for `./daybook test`. Exits with 1 if a test failed, if
# none ran, or if one of the comma-separated `names` selected none.

function attribute(name,    text) {
    if (!match($0, " " name "=\"[^\"]*\"")) return ""
    text = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 4)
    gsub(/&#10;/, " ", text); gsub(/&quot;/, "\"", text); gsub(/&lt;/, "<", text); gsub(/&gt;/, ">", text)
    gsub(/&amp;/, "\\&", text)
    return text
}

/<testsuite / {
    suite = attribute("name")
    seconds[suite] = attribute("time") + 0
    sum = 0
}

/<testcase / {
    test = attribute("classname") "." attribute("name")
    ran[tests++] = test
    # The summary shows CLASS#METHOD, as the command accepts it, and then the case.
    test = attribute("classname") "#" attribute("name")
    sub(/\([^)]*\)/, "", test); sub(/\[/, " [", test)
    counted = 0
    # If two engines run a class, its report has the time of only one of them.
    sum += attribute("time")
    if (sum > seconds[suite]) seconds[suite] = sum
}

/<skipped/ {
    skipped++
    reason = attribute("message")
    if (reason == "" && match($0, /TestAbortedException: .*/)) reason = substr($0, RSTART + 22)
    notes = notes "Skipped: " test ": " (reason == "" ? "no reason given" : reason) "\n"
}

/<(failure|error)[ >\/]/ && !counted {
    failed++
    counted = 1
    notes = notes "Failed: " test "\n"
}

# Returns whether a test ran that matches CLASS[#METHOD].
function selected(name,    i) {
    sub(/\.java/, "", name); sub(/[[(].*/, "", name); gsub(/\*\*\//, "", name)
    gsub(/[?$\/]/, ".", name); gsub(/\*/, ".*", name); gsub(/\+/, "|", name)
    if (sub(/#/, ".*[.](", name)) name = name ")"
    for (i in ran) if (("." ran[i]) ~ ("[.]" name)) return 1
    return 0
}

END {
    for (n = split(names, wanted, / *, */); n > 0; n--) {
        if (wanted[n] !~ /^[!%]/ && !selected(wanted[n])) missing = missing "No test ran for " wanted[n] "; check its name" (suite_name == "selected" ? "" : ", or omit --suite to search every suite") ".\n"
    }
    if (!tests && missing == "") missing = "No test ran.\n"
    if (tests) print "Slowest test classes:"
    for (rank = 0; rank < 20; rank++) {
        slowest = ""
        for (suite in seconds) if (slowest == "" || seconds[suite] > seconds[slowest]) slowest = suite
        if (slowest == "") break
        printf "%8.1f s  %s\n", seconds[slowest], slowest
        delete seconds[slowest]
    }
    printf "%sTests: %d passed, %d failed, %d skipped\n", notes missing, tests - failed - skipped, failed, skipped
    exit (failed || missing != "")
}
