# Turns the output of `sluice validate --output=github` into the annotations and the job summary of the GitHub Action.
# This is not part of the command, because the Action also runs older releases. It must work with any POSIX awk.
#
# A finding is one line, "::LEVEL file=PATH,line=N,title=TITLE::TEXT", whose properties are optional.
# The limits are from docs.github.com, "Workflow commands for GitHub Actions", and from docs/problem-matchers.md in actions/toolkit.

BEGIN {
  shownAnnotations = 10 # for each level and step
  room = 1000000        # GitHub drops a summary of more than 1 MiB
  summary = ENVIRON["GITHUB_STEP_SUMMARY"]
  folder = ENVIRON["INPUT_PATHS"]
  sub(/^[ \t\r\n]*(\.\/)?/, "", folder)
  sub("[/ \t\r\n]*$", "", folder)
}

# The other lines count what was checked, or say why the command could not run.
!/^::(error|warning|notice)[ :]/ {
  logged[NR] = $0
  if ($0 != "") items["status", ++count["status"]] = "<p>" literal($0) "</p>"
  next
}

{
  end = index(substr($0, 3), "::")
  head = substr($0, 3, end - 1)
  text = substr($0, end + 4)
  level = head
  sub(/ .*/, "", level)
  properties = "," substr(head, length(level) + 2)
  place = property("file")
  gsub(/%3A/, ":", place)
  gsub(/%2C/, ",", place)

  logged[NR] = $0
  if (rendered == "true" && place != "") {
    place = source(place)
    logged[NR] = "::" level (property("title") == "" ? "" : " title=" property("title")) "::" place ": " text
  } else if (property("line") != "") {
    place = place ":" property("line")
  }
  text = (place == "" ? "" : place ": ") text
  gsub(/%25/, "%", text)
  items[level, ++count[level]] = "<li>" literal(text) "</li>"
}

END {
  if (count["error"] > shownAnnotations || count["warning"] > shownAnnotations || count["notice"] > shownAnnotations) {
    print "::notice title=sluice::GitHub shows only some of the findings as annotations: read the job summary"
  }
  for (i = 1; i <= NR; i++) print logged[i]
  if (summary == "") exit

  print "### Sluice" (code > 1 ? " could not complete the check" : "") "\n" >> summary
  list("status")
  section("error", "Errors")
  section("warning", "Warnings")
  section("notice", "Notes")
  if (omitted) print "\nThe summary is full. The log has " omitted " more." >> summary
}

# property returns a property of the current finding, which is still escaped.
function property(name) {
  if (!match(properties, "," name "=[^,]*")) return ""
  return substr(properties, RSTART + length(name) + 2, RLENGTH - length(name) - 2)
}

# source leaves out the folder into which everything was rendered. With several folders, their names are needed.
function source(path) {
  return index(path, folder "/") == 1 ? substr(path, length(folder) + 2) : path
}

# literal keeps text from a pull request as it is. Markdown is not interpreted in a block of HTML, which only an empty
# line ends, and GitHub does not turn mentions or issue numbers into links within code.
function literal(s) {
  gsub(/&/, "\\&amp;", s)
  gsub(/</, "\\&lt;", s)
  gsub(/>/, "\\&gt;", s)
  gsub(/\r/, " ", s)
  return "<code>" s "</code>"
}

function section(kind, heading) {
  if (!count[kind]) return
  print "\n#### " heading " (" count[kind] ")\n\n<ul>" >> summary
  list(kind)
  print "</ul>" >> summary
}

function list(kind,    n) {
  for (n = 1; n <= count[kind]; n++) {
    room -= length(items[kind, n]) + 1
    if (room < 0) omitted++
    else print items[kind, n] >> summary
  }
}
