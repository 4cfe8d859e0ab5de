package io.lumeo.common;

import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.problem.Remedy;
import java.util.Arrays;
import java.util.Optional;
import java.util.regex.Pattern;

/// The versions of other programs that Lumeo works with. `docs/reference/versions.md` lists them.
public enum ProgramRequirement {
  THIN_TOOLS("thin-provisioning-tools", "0.9.0"),
  QEMU("qemu-storage-daemon", "7.1.0"),
  CEPH("Ceph", "16.0.0");

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4})");

  private final String program;
  private final String minimum;

  ProgramRequirement(String program, String minimum) {
    this.program = program;
    this.minimum = minimum;
  }

  public String program() {
    return program;
  }

  public String minimum() {
    return minimum;
  }

  /// Explains why the first version in a program's output is unsupported. Empty if it is supported,
  /// or if the output has none.
  public Optional<String> objection(String output) {
    return versionIn(output)
        .flatMap(version -> {
          if (isBefore(version, minimum)) {
            return Optional.of(
                "%s %s is too old; install %s or later".formatted(program, version, minimum));
          }
          return this == THIN_TOOLS && !isBefore(version, "1.0.0") && isBefore(version, "1.0.6")
              ? Optional.of(
                  "thin_delta of %s %s reports changed blocks as unchanged; install 1.0.6 or later"
                      .formatted(program, version))
              : Optional.empty();
        });
  }

  /// The [#objection] as a problem for the doctor.
  public Optional<Problem> problem(String output) {
    return objection(output)
        .map(detail ->
            Problem.of(
                ProblemCode.PROGRAM_UNSUPPORTED,
                program,
                detail,
                Remedy.manual("Upgrade the package.")));
  }

  /// The first version in a program's output.
  public static Optional<String> versionIn(String output) {
    return VERSION.matcher(output).results().findFirst().map(found -> found.group());
  }

  private static boolean isBefore(String version, String other) {
    return Arrays.compare(numbers(version), numbers(other)) < 0;
  }

  private static int[] numbers(String version) {
    return Arrays.stream(version.split("\\.", -1)).mapToInt(Integer::parseInt).toArray();
  }
}
