package io.lumeo.alerts;

import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/// A batch of notifications, most severe first.
///
/// @param id identical for every delivery attempt, so that a receiver can detect duplicates
public record AlertNotificationBatch(String id, Instant at, List<AlertNotification> notices) {

  public AlertNotificationBatch {
    notices = List.copyOf(notices);
  }

  /// A one-line summary.
  public String subject() {
    var first = notices.getFirst();
    var mark = first.isResolved() ? "resolved" : first.severity().label();
    var more = notices.size() > 1 ? " (and %d more)".formatted(notices.size() - 1) : "";
    return "[%s] %s%s".formatted(mark, first.text().title(), more);
  }

  /// The whole message as plain text.
  public String text() {
    return notices.stream().map(AlertNotificationBatch::text).collect(Collectors.joining("\n\n"));
  }

  private static String text(AlertNotification notice) {
    var lines = new StringBuilder();
    lines.append(heading(notice)).append(notice.text().title());
    if (notice.isResolved()) {
      return lines.append("\nResolved at ").append(notice.endedAt()).append('.').toString();
    }
    lines.append('\n').append(notice.text().meaning());
    lines.append("\nSince ").append(notice.begunAt()).append('.');
    for (var step : notice.text().next()) {
      lines.append("\n  - ").append(step);
    }
    return lines.toString();
  }

  public static String heading(AlertNotification notice) {
    var word = notice.severity().label().toUpperCase(Locale.ROOT);
    return switch (notice.kind()) {
      case FIRING -> word + ": ";
      case WORSE -> word + " (escalated): ";
      case STILL_FIRING -> word + " (still firing): ";
      case RESOLVED -> "RESOLVED: ";
    };
  }
}
