package io.lumeo.alerts.channel;

import io.lumeo.alerts.Message;
import io.lumeo.common.json.Json;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// A channel that passes messages to a local program, as JSON on standard input and never as
/// arguments.
public record CommandChannel(String name, List<String> command, Duration deadline)
    implements Channel {
  private static final int COMPLAINT_LIMIT = 200;

  @Override
  public void deliver(Message message, ChannelContext context) throws DeliveryFailure {
    var input = Json.write(AlertJson.payload(message));
    try {
      var ending = context.programs().run(command, input, deadline);
      if (ending.exit() != 0) {
        throw DeliveryFailure.passing(
            "%s exited with status %d: %s"
                .formatted(command.getFirst(), ending.exit(), firstOf(ending.stderr())));
      }
    } catch (IOException e) {
      throw DeliveryFailure.passing(
          "cannot run %s: %s".formatted(command.getFirst(), e.getMessage()));
    }
  }

  private static String firstOf(String complaint) {
    var stripped = complaint.strip();
    return stripped.length() <= COMPLAINT_LIMIT
        ? stripped
        : stripped.substring(0, COMPLAINT_LIMIT) + "…";
  }
}
