package io.lumeo.service.monitoring;

import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.local.LocalServiceContext;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Sends test messages from this process, with the caller's credentials.
public record ChannelTestService(LocalServiceContext context) {

  /// The result of sending a test message.
  ///
  /// @param result `unused` if the message arrived, but no alert or report is routed to the channel
  /// @param receives what is routed to the channel
  public record ChannelTestResult(String channel, String result, String reason, String receives) {
    static ChannelTestResult of(
        ChannelService.ChannelView channel, NotificationDeliveryAttempt delivery) {
      var sent =
          new ChannelTestResult(
              channel.name(),
              JsonRecordMapper.enumName(delivery.result()),
              delivery.reason(),
              channel.receives());
      return sent.isDelivered() && channel.rules() == 0 && channel.reports().isEmpty()
          ? new ChannelTestResult(
              channel.name(),
              "unused",
              "the test arrived, but no alert will; add the channel to 'alerts.channels'",
              channel.receives())
          : sent;
    }

    public boolean isDelivered() {
      return result.equals("delivered");
    }
  }

  /// Sends a test message to one channel, or to all.
  ///
  /// @throws IOException if no channel matches or the configuration cannot be read
  public List<ChannelTestResult> test(@Nullable String channel) throws IOException {
    var configuration = context.configuration();
    var chosen =
        configuration.channels().stream()
            .filter(any -> channel == null || any.name().equals(channel))
            .toList();
    if (chosen.isEmpty()) {
      throw new StorageException.NotFound(
          channel == null
              ? "the configuration has no channels; add one with '%s'"
                  .formatted(context.command(RemedyAction.ADD_CHANNEL.of()))
              : "the configuration has no channel '%s'".formatted(channel));
    }
    var environment = context.environment();
    var tested = new ArrayList<ChannelTestResult>();
    for (var one : chosen) {
      tested.add(
          ChannelTestResult.of(
              ChannelService.ChannelView.of(configuration, one),
              OnDemandMonitoring.test(
                  one,
                  environment.secrets(),
                  environment.connections().local(false),
                  environment.time())));
    }
    var store = context.configurationStore("");
    if (!context.isAgentRunning(configuration)) {
      context.warn("no server or agent is running; alerts are sent only while one runs");
    } else if (store.latestIfSame(store.sources()).isEmpty()) {
      context.warn(
          "the agent uses an older configuration than the one tested; run '%s'"
              .formatted(context.command(RemedyAction.APPLY_CONFIG.of())));
    }
    return tested;
  }
}
