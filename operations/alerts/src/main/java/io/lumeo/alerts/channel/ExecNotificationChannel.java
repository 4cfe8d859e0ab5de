package io.lumeo.alerts.channel;

import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// A channel that passes messages to a local program, as JSON on standard input and never as
/// arguments.
public record ExecNotificationChannel(String name, List<String> command, Duration deadline)
    implements NotificationChannel {
  private static final int MAX_STDERR_LENGTH = 200;

  @Override
  public void deliver(AlertNotificationBatch message, NotificationChannelContext context)
      throws NotificationDeliveryException {
    var input = Json.write(AlertJson.payload(message));
    try {
      var result = context.programs().run(command, input, deadline);
      if (result.exit() != 0) {
        throw NotificationDeliveryException.temporary(
            "%s exited with status %d: %s"
                .formatted(command.getFirst(), result.exit(), truncate(result.stderr())));
      }
    } catch (IOException e) {
      throw NotificationDeliveryException.temporary(
          "cannot run %s: %s".formatted(command.getFirst(), e.getMessage()));
    }
  }

  private static String truncate(String stderr) {
    var stripped = stderr.strip();
    return stripped.length() <= MAX_STDERR_LENGTH
        ? stripped
        : stripped.substring(0, MAX_STDERR_LENGTH) + "…";
  }
}
