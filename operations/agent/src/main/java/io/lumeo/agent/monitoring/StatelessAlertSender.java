package io.lumeo.agent.monitoring;

import io.lumeo.alerts.AlertEvaluator;
import io.lumeo.alerts.AlertNotificationBatch;
import io.lumeo.alerts.AlertSettings;
import io.lumeo.alerts.AlertState;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryException;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.commands.LocalCommandRunner;
import io.lumeo.common.process.TimeSource;
import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.configuration.Configuration;
import io.lumeo.configuration.SecretReader;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Sends the alerts about the components without which the agent cannot send any: the state
/// database and the audit log. It keeps nothing on disk, so a restart repeats its alerts, and only
/// the silences in the configuration apply. Thread-safe.
public final class StatelessAlertSender {
  /// The name of the component that opens the state database and runs the agent.
  public static final String STATE = "state";

  /// The name of the component that checks the disk of the audit log.
  public static final String AUDIT_LOG = "audit log";

  private static final System.Logger LOG = System.getLogger(StatelessAlertSender.class.getName());
  private static final Duration RETRY_DELAY = Duration.ofSeconds(30);

  private final NotificationChannelContext context;
  private final TimeSource time;
  private final IsolatedTaskRunner<NotificationChannel> deliveries =
      new IsolatedTaskRunner<>("notification", Duration.ZERO);

  /// What each channel has received, by name.
  private final Map<String, AlertState> delivered = new ConcurrentHashMap<>();

  private final Map<String, Long> failedAtNanos = new ConcurrentHashMap<>();

  /// Creates a sender that has announced nothing.
  public StatelessAlertSender(SecretReader secrets, TimeSource time) {
    this.time = time;
    this.context =
        new NotificationChannelContext(
            secrets::read, new NotificationChannelProgramRunner(LocalCommandRunner.direct()), time);
  }

  /// Starts announcing the faults that have begun or ended, without waiting for the channels.
  ///
  /// @param faults of all components
  public void send(Configuration configuration, List<Problem> faults) {
    var samples = new ArrayList<>(samples(faults, true));
    if (samples.isEmpty()
        && delivered.values().stream().allMatch(state -> state.alerts().isEmpty())) {
      return;
    }
    samples.add(Metric.AUDIT_LOG_BROKEN.of(Map.of(), false)); // without any sample, no alert ends
    var rule = ProblemCode.COMPONENT_FAILED;
    var all = AlertSettingsResolver.settings(configuration, List.of());
    var settings = all.withRules(all.rules().stream().filter(one -> one.code() == rule).toList());
    deliveries.run(
        configuration.channels().stream()
            .filter(channel -> all.routes().includes(rule.id(), channel.name()))
            .toList(),
        channel -> send(channel, samples, settings));
  }

  /// The samples of the faults that have no alert of their own.
  ///
  /// @param stateless whether to select the faults that this class announces, or the others
  static List<MetricSample> samples(List<Problem> faults, boolean stateless) {
    return faults.stream()
        .filter(fault -> fault.code() == ProblemCode.COMPONENT_FAILED)
        .filter(fault -> Set.of(STATE, AUDIT_LOG).contains(fault.subject()) == stateless)
        .map(fault ->
            Metric.COMPONENT_FAILED
                .of(Map.of("component", fault.subject()), true)
                .because(fault.detail()))
        .toList();
  }

  private void send(
      NotificationChannel channel, List<MetricSample> samples, AlertSettings settings) {
    var failedAt = failedAtNanos.get(channel.name());
    if (failedAt != null && time.nanos() - failedAt < RETRY_DELAY.toNanos()) {
      return;
    }
    var now = time.instant();
    var evaluation =
        AlertEvaluator.evaluate(
            delivered.getOrDefault(channel.name(), AlertState.empty()), samples, settings, now);
    try {
      if (evaluation.message().isPresent()) {
        channel.deliver(evaluation.message().get(), context);
      } else if (channel.requiresResend() && !evaluation.firing().isEmpty()) {
        channel.deliver(new AlertNotificationBatch("standing", now, evaluation.firing()), context);
      }
      delivered.put(channel.name(), evaluation.state());
    } catch (NotificationDeliveryException e) {
      failedAtNanos.put(channel.name(), time.nanos());
      LOG.log(
          System.Logger.Level.WARNING,
          "cannot notify channel {0}: {1}",
          channel.name(),
          e.getMessage());
    }
  }
}
