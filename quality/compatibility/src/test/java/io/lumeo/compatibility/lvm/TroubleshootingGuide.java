package io.lumeo.compatibility.lvm;

import io.lumeo.compatibility.ExecutableDocPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/// The parsed `docs/how-to/troubleshooting.md`. Each section has a `doctor` problem code, the
/// commands of its `bash` blocks and any expected `output` blocks.
record TroubleshootingGuide(Map<String, Section> sections) {
  private static final Pattern DOCTOR = Pattern.compile("Doctor: `([a-z-]+)`.*");

  /// One failure scenario.
  ///
  /// @param problemCode the problem code; empty if `doctor` does not detect it
  record Section(String problemCode, List<ExecutableDocPage.Step> steps) {
    /// Returns whether the section has repair steps.
    boolean isFailure() {
      return !steps.isEmpty();
    }
  }

  static TroubleshootingGuide read(Path file) throws IOException {
    var sections = new LinkedHashMap<String, Section>();
    var heading = "";
    var fault = "";
    var steps = new ArrayList<ExecutableDocPage.Step>();
    var block = new ArrayList<String>();
    var language = "";
    var number = 0;
    for (var line : Files.readAllLines(file)) {
      number++;
      if (line.startsWith("```")) {
        if (language.isEmpty()) {
          language = line.substring(3);
        } else {
          take(language, block, steps, number);
          language = "";
        }
        block.clear();
      } else if (!language.isEmpty()) {
        block.add(line);
      } else if (line.startsWith("## ")) {
        sections.put(heading, new Section(fault, List.copyOf(steps)));
        heading = line.substring(3);
        fault = "";
        steps.clear();
      } else if (DOCTOR.matcher(line).matches()) {
        fault = DOCTOR.matcher(line).replaceFirst("$1");
      }
    }
    sections.put(heading, new Section(fault, List.copyOf(steps)));
    return new TroubleshootingGuide(sections);
  }

  private static void take(
      String language, List<String> block, List<ExecutableDocPage.Step> steps, int line) {
    switch (language) {
      case "bash" ->
          steps.add(
              new ExecutableDocPage.Step(line - block.size(), String.join("\n", block), List.of()));
      case "output" -> {
        var step = steps.removeLast();
        steps.add(
            new ExecutableDocPage.Step(
                step.line(),
                step.commands(),
                block.stream().map(TroubleshootingGuide::oneSpace).toList()));
      }
      default -> {}
    }
  }

  /// Collapses whitespace, because column widths vary.
  static String oneSpace(String line) {
    return line.strip().replaceAll("\\s+", " ");
  }
}
