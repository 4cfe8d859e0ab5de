package io.lumeo.service.monitoring;

import io.lumeo.agent.monitoring.OnDemandMonitoring;
import io.lumeo.alerts.AlertNotification;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.block.StorageException;
import io.lumeo.common.json.JsonRecordMapper;
import io.lumeo.configuration.ConfigurationHistory.Version;
import io.lumeo.problem.RemedyAction;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.storage.StorageSystemException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Lists the alerts that an agent has stored, edits the silences in the configuration, and tests
/// channels. No agent needs to run.
public record AlertService(LocalServiceContext context) {

  /// A firing alert.
  public record AlertRow(
      String alert,
      String severity,
      Instant since,
      String title,
      String meaning,
      List<String> next,
      Map<String, String> labels,
      String fingerprint) {

    static AlertRow of(AlertNotification notice) {
      return new AlertRow(
          notice.alert().rule(),
          JsonRecordMapper.enumName(notice.severity()),
          notice.begunAt(),
          notice.text().title(),
          notice.text().meaning(),
          notice.text().next(),
          notice.alert().labels(),
          notice.alert().fingerprint());
    }
  }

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

  /// The alerts that a silence covers. Each field is a glob, or null for any.
  public record SilenceScope(
      @Nullable String host, @Nullable String object, @Nullable String rule) {

    /// Whether no field is set.
    boolean isEmpty() {
      return host == null && object == null && rule == null;
    }

    /// As lines of a silence in the configuration.
    List<String> lines() {
      var lines = new ArrayList<String>();
      add(lines, "host", host);
      add(lines, "object", object);
      add(lines, "rule", rule);
      return lines;
    }

    private static void add(List<String> lines, String key, @Nullable String value) {
      if (value != null) {
        lines.add(SilenceFile.line(key, value));
      }
    }
  }

  /// A new silence.
  ///
  /// @param version of the configuration; null in a dry run
  public record SilenceResult(Instant until, @Nullable Version version) {}

  /// Ended silences.
  ///
  /// @param version of the configuration; null in a dry run
  public record UnsilenceResult(int count, @Nullable Version version) {}

  /// The alerts of one system, or of all, that fire and are not silenced.
  ///
  /// @throws StorageSystemException if the system is invalid
  /// @throws IOException if no agent has run or the state cannot be read
  public List<AlertRow> firing(@Nullable String system) throws StorageSystemException, IOException {
    var only = system == null ? null : context.findConfiguredHost(system);
    var configuration = only == null ? context.configuration() : only.configuration();
    var state = context.environment().openState(configuration, "alerts");
    if (state.isEmpty()) {
      throw new StorageException.NotFound(
          "no alert data exists because no agent has run yet",
          RemedyAction.DIAGNOSE.of().withInstruction("run '{command}' to check now"));
    }
    try (var database = state.get()) {
      var firing =
          new OnDemandMonitoring(configuration, database, List.of())
              .firing(context.now()).stream()
                  .filter(one -> only == null || one.alert().system().equals(only.host()))
                  .toList();
      var changed = firing.stream().map(one -> one.alert().changedAt()).max(Instant::compareTo);
      if (changed.isPresent() && !context.isAgentRunning(configuration)) {
        context.warn(
            ("no agent is running, so these alerts may be stale (last change: %s); run '%s'"
                    + " to check now")
                .formatted(
                    changed.get().truncatedTo(ChronoUnit.SECONDS),
                    RemedyAction.DIAGNOSE.of().command()));
      }
      return firing.stream().map(AlertRow::of).toList();
    }
  }

  /// Adds a silence to the configuration.
  ///
  /// @throws IOException if the scope or reason is empty, or the configuration cannot be updated
  public SilenceResult silence(SilenceScope scope, Duration length, String reason)
      throws IOException {
    if (scope.isEmpty()) {
      throw new StorageException.InvalidArgument(
          "a silence requires at least one of --on, --object and --rule");
    }
    if (reason.isBlank()) {
      throw new StorageException.InvalidArgument("a silence requires --reason TEXT");
    }
    var store = context.configurationStore("");
    var from = context.now().truncatedTo(ChronoUnit.SECONDS);
    var until = from.plus(length);
    var silence = new ArrayList<>(scope.lines());
    silence.add(SilenceFile.line("from", from.toString()));
    silence.add(SilenceFile.line("until", until.toString()));
    silence.add(SilenceFile.line("author", context.environment().author()));
    silence.add(SilenceFile.line("reason", reason));
    var now = store.sources();
    var sources = SilenceFile.in(now).with(silence).replacedIn(now);
    store.parse(sources);
    return new SilenceResult(
        until, context.dryRun() ? null : store.replace(now, sources, "silence: " + reason));
  }

  /// Ends the silences of exactly this scope.
  ///
  /// @throws IOException if no silence matches or the configuration cannot be updated
  public UnsilenceResult unsilence(SilenceScope scope, String reason) throws IOException {
    var store = context.configurationStore("");
    var now = store.sources();
    var silences = SilenceFile.in(now);
    var left = silences.without(scope.lines());
    var ended = silences.silences().size() - left.silences().size();
    if (ended == 0) {
      throw new StorageException.NotFound(
          silences.silences().isEmpty()
              ? "no silences were added with '%s'; edit the configuration to remove any others"
                  .formatted(RemedyAction.SILENCE_ALERTS.of().command())
              : "no silence has exactly this scope; existing silences: " + silences.selections());
    }
    var comment = reason.isBlank() ? "silence ended" : "silence ended: " + reason;
    return new UnsilenceResult(
        ended, context.dryRun() ? null : store.replace(now, left.replacedIn(now), comment));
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
                  .formatted(RemedyAction.ADD_CHANNEL.of().command())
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
              .formatted(RemedyAction.APPLY_CONFIG.of().command()));
    }
    return tested;
  }
}
