package io.lumeo.compatibility.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Collects the time from a failure to each recovery step over several runs. Not thread-safe.
final class FailureTimes {
  /// Matches the last cells of a row in the manual's table: runs, minimum, median and maximum.
  private static final Pattern FIGURES = Pattern.compile("(?m)\\| \\d+( \\| \\d+\\.\\d+){3} \\|$");

  /// The rows of the manual's table, in its order.
  enum Step {
    LEADER_KILLED_WRITE,
    MASTER_STARTED_FOLLOWS,
    MAJORITY_KILLED_MARKED_ANSWER,
    MAJORITY_STARTED_ALL_WORKS,
    LEADER_CUT_OFF_WRITE,
    LEADER_RECONNECTED_FOLLOWS,
    DATANODE_KILLED_WRITE,
    DATANODE_KILLED_SUSPECTED,
    DATANODE_KILLED_DOWN,
    DATANODE_KILLED_COPYING,
    DATANODE_KILLED_WHOLE,
    DATANODE_CUT_OFF_WRITE,
    GATEWAY_KILLED_WRITE
  }

  private final Map<Step, List<Duration>> times = new EnumMap<>(Step.class);

  /// Records that a step has just completed.
  ///
  /// @param sinceNanos the [System#nanoTime] of its cause
  void note(Step step, long sinceNanos) {
    times
        .computeIfAbsent(step, _ -> new ArrayList<>())
        .add(Duration.ofNanos(System.nanoTime() - sinceNanos));
  }

  /// Returns the page with updated numbers in its table. The text is preserved in any language.
  String putInto(Path page) throws IOException {
    var text = Files.readString(page);
    assertThat(FIGURES.matcher(text).results())
        .as("the rows of times in %s", page)
        .hasSameSizeAs(Step.values());
    var steps = Arrays.asList(Step.values()).iterator();
    return FIGURES.matcher(text).replaceAll(_ -> figures(steps.next()));
  }

  @Override
  public String toString() {
    return times.keySet().stream()
        .map(step -> "| %-29s %s%n".formatted(step, figures(step)))
        .collect(Collectors.joining("", "| seconds until | runs | least | median | most |\n", ""));
  }

  private String figures(Step step) {
    var seconds =
        times.get(step).stream().mapToDouble(time -> time.toNanos() / 1e9).sorted().toArray();
    int runs = seconds.length;
    double median = (seconds[(runs - 1) / 2] + seconds[runs / 2]) / 2;
    return String.format(
        Locale.ROOT, "| %d | %.2f | %.2f | %.2f |", runs, seconds[0], median, seconds[runs - 1]);
  }
}
