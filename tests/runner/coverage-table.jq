# Turns the output of `gcovr --json-summary` into a Markdown table of the coverage by directory.

# Each directory in src and libraries has its own row.
def directory: .filename | capture("^(?<name>(src/|libraries/)?[^/]+)").name;

def percent(covered; total): "\((map(covered) | add) * 100 / (map(total) | add) | round)%";

def row($name): "| \($name) | \(percent(.line_covered; .line_total)) | \(percent(.branch_covered; .branch_total)) |";

"| Directory | Lines | Branches |",
"| --- | --- | --- |",
(.files | group_by(directory)[] | row("`\(first | directory)`")),
(.files | row("Total"))
