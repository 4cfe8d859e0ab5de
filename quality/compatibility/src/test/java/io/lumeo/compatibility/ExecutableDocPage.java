package io.lumeo.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// A documentation page as a script: its `sh` blocks, each optionally followed by a `console` block
/// with the expected output. There `…` matches any text, and a line of only `…` any lines.
public record ExecutableDocPage(Path file, List<Step> steps) {

  /// One `sh` block.
  ///
  /// @param line its first line in the page
  /// @param expected the expected output; empty to accept any
  public record Step(int line, String commands, List<String> expected) {

    public boolean prints(String output) {
      return expected.isEmpty() || pattern().matcher(output).matches();
    }

    private Pattern pattern() {
      return Pattern.compile(
          expected.stream().map(Step::linePattern).collect(Collectors.joining()) + "\\s*");
    }

    private static String linePattern(String line) {
      if (line.equals("…")) {
        return "(?:.*\n)*?";
      }
      var parts = new ArrayList<String>();
      for (var part : line.split("…", -1)) {
        parts.add(Pattern.quote(part));
      }
      return String.join(".*", parts) + "\n";
    }

    /// Strips leading whitespace as is done for actual output, which matters for a table with a
    /// right-aligned first heading.
    private Step expecting(List<String> lines) {
      var stripped = new ArrayList<>(lines);
      stripped.set(0, lines.getFirst().stripLeading());
      return new Step(line, commands, List.copyOf(stripped));
    }
  }

  /// Reads a page.
  public static ExecutableDocPage read(Path file) throws IOException {
    var steps = new ArrayList<Step>();
    var block = new ArrayList<String>();
    var language = "";
    var begin = 0;
    var number = 0;
    for (var line : Files.readAllLines(file)) {
      number++;
      if (!line.startsWith("```")) {
        block.add(line);
        continue;
      }
      if (language.isEmpty()) {
        language = line.substring(3).isEmpty() ? "text" : line.substring(3);
        begin = number + 1;
      } else {
        switch (language) {
          case "sh" -> steps.add(new Step(begin, String.join("\n", block), List.of()));
          case "console" -> steps.add(steps.removeLast().expecting(block));
          default -> {}
        }
        language = "";
      }
      block.clear();
    }
    return new ExecutableDocPage(file, List.copyOf(steps));
  }

  /// The page as one script for bash, each step announced by a line `@@ ` and its number.
  public String script() {
    var script = new StringBuilder();
    for (int i = 0; i < steps.size(); i++) {
      script.append("printf '\\n@@ %d\\n'%n".formatted(i));
      steps.get(i).commands().lines().map(ExecutableDocPage::forScript).forEach(script::append);
    }
    return script.toString();
  }

  /// Adds a reader's implicit steps: wait until a server is ready, continue after a dry run with
  /// pending changes, and check that expected failures occur.
  private static String forScript(String line) {
    if (line.matches("lumeo (cluster )?up .* &")) {
      return line.replaceFirst("^.*? up (\\S+).*", "rm -f up.log\n$0\nready $1\n");
    }
    if (line.startsWith("! ")) {
      return "if " + line.substring(2) + "; then exit 99; fi\n";
    }
    if (line.startsWith("lumeo ") && line.endsWith(" --dry-run")) {
      return line + " || test $? -eq 10\n";
    }
    return line + "\n";
  }

  /// Returns the page line of the last step announced in the output, for error messages.
  int lineOfLastStep(String output) {
    var mark = output.lastIndexOf("\n@@ ");
    if (mark < 0) {
      return 1;
    }
    var number = output.substring(mark + 4).lines().findFirst().orElse("0");
    return steps.get(Integer.parseInt(number)).line();
  }

  /// Splits the output by step.
  List<String> outputs(String output) {
    var outputs = new ArrayList<String>();
    for (var part : output.split("(?m)^@@ \\d+$", -1)) {
      outputs.add(part.strip() + "\n");
    }
    return outputs.subList(1, outputs.size());
  }
}
