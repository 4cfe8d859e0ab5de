package io.lumeo.service.monitoring;

import io.lumeo.alerts.channel.AlertmanagerChannel;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.channel.Secret;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.channel.SmtpChannel;
import io.lumeo.alerts.channel.WebhookChannel;
import io.lumeo.block.StorageException;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.configuration.ChannelSecretFiles;
import io.lumeo.configuration.ConfigListEditor;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.settings.ReportSettings;
import io.lumeo.configuration.syntax.ConfigScalarTypes;
import io.lumeo.configuration.syntax.ConfigSourceFile;
import io.lumeo.configuration.syntax.InvalidConfigValueException;
import io.lumeo.service.ServiceContext;
import io.lumeo.storage.plan.StateFileWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Lists, tests and edits notification channels. An edit is activated immediately.
///
/// Configuration files are often world-readable, so secrets go to private files in the state
/// directory. These outlast their channel, for a rollback of the configuration.
public record ChannelService(ServiceContext context) {
  private static final List<Object> DEFAULT_ROUTE = List.of("alerts", "channels");

  /// A channel, without its address and secrets.
  ///
  /// @param allAlerts whether it receives the alerts of every rule
  /// @param rules the number of alert rules that are routed to it
  /// @param reports the names of the reports that it receives
  public record ChannelView(
      String name, String kind, boolean allAlerts, int rules, List<String> reports) {
    static ChannelView of(Configuration configuration, NotificationChannel channel) {
      var alerts = configuration.alerts();
      var name = channel.name();
      int rules =
          (int)
              alerts.rules().stream()
                  .filter(rule -> alerts.routes().includes(rule.name(), name))
                  .count();
      return new ChannelView(
          name,
          switch (channel) {
            case WebhookChannel _ -> "webhook";
            case SmtpChannel _ -> "smtp";
            case AlertmanagerChannel _ -> "alertmanager";
            default -> "command";
          },
          rules == alerts.rules().size(),
          rules,
          configuration.reports().stream()
              .filter(report -> report.channels().contains(name))
              .map(ReportSettings::name)
              .toList());
    }

    /// What is routed to it: `all alerts, 1 report`.
    public String receives() {
      var some = rules == 0 ? "no alerts" : "the alerts of " + HumanFormat.count(rules, "rule");
      return (allAlerts ? "all alerts" : some)
          + (reports.isEmpty() ? "" : ", " + HumanFormat.count(reports.size(), "report"));
    }
  }

  /// Lists the channels.
  public List<ChannelView> list() throws IOException {
    var configuration = context.configuration();
    return configuration.channels().stream().map(it -> ChannelView.of(configuration, it)).toList();
  }

  /// Sends a test message to a new channel, then adds it and routes alerts to it.
  ///
  /// @throws IOException if the channel is invalid or exists, or the configuration cannot be
  ///   updated
  public ChannelView add(ChannelSpec spec, String reason) throws IOException {
    return save(spec, false, reason);
  }

  /// Tests new settings of a channel, and replaces all of its present ones. Its routes stay.
  ///
  /// @throws IOException as [#add], or if the channel does not exist
  public ChannelView replace(ChannelSpec spec, String reason) throws IOException {
    return save(spec, true, reason);
  }

  /// Sends a test message to a channel that runs no program.
  ///
  /// @throws IOException if the channel does not exist
  public ChannelTestService.ChannelTestResult test(String name) throws IOException {
    var configuration = context.configuration();
    var channel = require(configuration, name);
    var view = ChannelView.of(configuration, channel);
    if (view.kind().equals("command")) {
      return new ChannelTestService.ChannelTestResult(
          name,
          "not-sent",
          "it runs a program; test it with a command on its host",
          view.receives());
    }
    context.requireNoDryRun("a test message");
    return ChannelTestService.ChannelTestResult.of(view, send(channel, context.secrets()::read));
  }

  private static NotificationChannel require(Configuration configuration, String name)
      throws StorageException {
    return find(configuration, name)
        .orElseThrow(() ->
            new StorageException.NotFound(
                "the configuration has no channel '%s'".formatted(HumanFormat.sanitize(name))));
  }

  private ChannelView save(ChannelSpec spec, boolean replaces, String reason) throws IOException {
    var store = context.configurationStore("");
    synchronized (store.monitor()) {
      var before = store.editor();
      if (replaces) {
        require(before.configuration(), spec.name());
      } else if (find(before.configuration(), spec.name()).isPresent()) {
        throw new StorageException.AlreadyExists(
            "channel '%s' already exists; replace it, or choose another name"
                .formatted(spec.name()));
      }
      validate(spec);
      var keys = spec.keys();
      var secrets = new HashMap<SecretSource.InFile, Secret>();
      for (var key : spec.secretKeys()) {
        if (keys.remove(key) instanceof String value) {
          var file = new ChannelSecretFiles(before.configuration().state()).next(context.random());
          keys.put(key + "File", file.toString());
          secrets.put(new SecretSource.InFile(file), Secret.of(value));
        }
      }
      var list =
          replaces
              ? editor(editor(before.sources()).remove(spec.name()))
              : editor(before.sources()).withReference(DEFAULT_ROUTE, spec.name(), true);
      var sources = list.add(keys);
      var after = store.parse(sources);
      var channel = find(after, spec.name()).orElseThrow();
      store.checkWritable(sources);
      if (!context.dryRun()) {
        if (!Objects.equals(spec.skipTest(), true)) {
          test(channel, secrets);
        }
        for (var secret : secrets.entrySet()) {
          StateFileWriter.writePrivate(
              secret.getKey().file(), secret.getValue().reveal().getBytes(StandardCharsets.UTF_8));
        }
        store.replace(
            before.sources(),
            sources,
            reason.isEmpty()
                ? "%s channel '%s'".formatted(replaces ? "change" : "add", spec.name())
                : reason);
        context.warnIfNoAgent(after, "alerts are sent");
      }
      return ChannelView.of(after, channel);
    }
  }

  /// Removes a channel, and returns it.
  ///
  /// @throws IOException if it does not exist or the files cannot be edited, or if a rule or report
  ///   names it, or the configuration cannot be updated
  public ChannelView remove(String name, String reason) throws IOException {
    var store = context.configurationStore("");
    synchronized (store.monitor()) {
      var before = store.editor();
      var sources = editor(before.sources()).withReference(DEFAULT_ROUTE, name, false).remove(name);
      store.parse(sources);
      store.checkWritable(sources);
      if (!context.dryRun()) {
        store.replace(
            before.sources(),
            sources,
            reason.isEmpty() ? "remove channel '%s'".formatted(name) : reason);
      }
      return ChannelView.of(
          before.configuration(), find(before.configuration(), name).orElseThrow());
    }
  }

  private static ConfigListEditor editor(List<ConfigSourceFile> sources) {
    return new ConfigListEditor(sources, "channels", "name");
  }

  private static Optional<NotificationChannel> find(Configuration configuration, String name) {
    return configuration.channels().stream().filter(it -> it.name().equals(name)).findFirst();
  }

  private static void validate(ChannelSpec spec) throws StorageException {
    for (var entry : spec.keys().entrySet()) {
      if (!entry.getValue().toString().matches("\\P{Cc}{1,4000}")) {
        throw new StorageException.InvalidArgument(
            "the channel's '%s' must be one line of 1 to 4000 characters"
                .formatted(entry.getKey()));
      }
    }
    try {
      if (spec.url() != null) {
        ConfigScalarTypes.URL.parser().parse(spec.url());
      }
    } catch (InvalidConfigValueException e) {
      throw new StorageException.InvalidArgument("the channel's URL " + e.getMessage());
    }
  }

  private void test(NotificationChannel channel, Map<SecretSource.InFile, Secret> secrets)
      throws StorageException {
    var attempt = send(channel, source -> Objects.requireNonNull(secrets.get(source)));
    if (attempt.result() != NotificationDeliveryAttempt.Result.DELIVERED) {
      throw new StorageException.Refused(
          "channel '%s' was not saved because its test message failed: %s; correct its settings, or skip the test"
              .formatted(channel.name(), attempt.reason()));
    }
  }

  private NotificationDeliveryAttempt send(
      NotificationChannel channel, NotificationChannelContext.SecretReader secrets) {
    return channel.test(
        new NotificationChannelContext(
            secrets,
            (_, _, _) -> {
              throw new AssertionError(channel.name() + " must not run a program");
            },
            context.time()));
  }
}
