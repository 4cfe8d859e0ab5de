package io.lumeo.agent.runs;

import io.lumeo.agent.JobRunRecord;
import io.lumeo.changes.JobActionResult;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/// The results of a run, one line per action. Not thread-safe.
public final class JobRunReport {
  private final List<Line> lines = new ArrayList<>();

  /// The result of one action.
  ///
  /// @param object the display name of the affected object
  public record Line(String object, JobActionResult result) {}

  JobRunReport() {}

  public List<Line> lines() {
    return Collections.unmodifiableList(lines);
  }

  /// Adds a line, and returns its result.
  JobActionResult add(String object, JobActionResult result) {
    lines.add(new Line(object, result));
    return result;
  }

  /// Returns the overall result. Unsupported actions are ignored unless there are no others.
  public JobRunRecord.Result result() {
    var tried =
        lines.stream()
            .filter(line -> !(line.result() instanceof JobActionResult.Unsupported))
            .toList();
    if (tried.isEmpty() && !lines.isEmpty()) {
      return JobRunRecord.Result.REFUSED;
    }
    var good = tried.stream().filter(line -> line.result().isSuccess()).count();
    if (good == tried.size()) {
      return JobRunRecord.Result.DONE;
    }
    if (good > 0) {
      return JobRunRecord.Result.PARTIAL;
    }
    return tried.stream().allMatch(line -> line.result() instanceof JobActionResult.Refused)
        ? JobRunRecord.Result.REFUSED
        : JobRunRecord.Result.FAILED;
  }

  JobRunRecord.End endedAt(Instant at) {
    return new JobRunRecord.End(at, result(), detail());
  }

  /// Whether anything may be different than before: something was done, or tried.
  public boolean mayHaveChanged() {
    return lines.stream().anyMatch(line -> !(line.result() instanceof JobActionResult.Refused));
  }

  /// Returns a one-sentence summary of the failures, or of the work done.
  public String detail() {
    var bad =
        lines.stream()
            .filter(line -> !line.result().isSuccess())
            .map(line -> line.object() + ": " + line.result().message())
            .toList();
    if (!bad.isEmpty()) {
      return String.join("; ", bad);
    }
    return switch (lines.size()) {
      case 0 -> "there was nothing to do";
      case 1 -> lines.getFirst().object() + ": " + lines.getFirst().result().message();
      default -> "%d done".formatted(lines.size());
    };
  }
}
