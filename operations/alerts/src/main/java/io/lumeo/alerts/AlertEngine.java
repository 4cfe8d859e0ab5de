package io.lumeo.alerts;

import io.lumeo.alerts.AlertStore.OutboxEntry;
import io.lumeo.alerts.AlertStore.OutgoingMessage;
import io.lumeo.alerts.channel.AlertJson;
import io.lumeo.alerts.channel.DeadMansSwitchPing;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.channel.NotificationDeliveryException;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.channel.SsrfAddressFilter;
import io.lumeo.alerts.channel.WebhookSender;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.common.supervisor.ComponentSupervisor;
import io.lumeo.common.supervisor.IsolatedTaskRunner;
import io.lumeo.problem.Problem;
import io.lumeo.problem.ProblemCode;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseException;
import io.lumeo.storage.health.RemedyAdvisor;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The alerting service: evaluates observations, stores alerts in the state file and delivers
/// notifications. The caller supplies the time: it calls [#evaluate] at each poll, and [#deliver]
/// when that says so.
///
/// Delivery is at least once, across crashes, in order per channel, until the retries are used up;
/// every attempt is reported. Thread-safe.
public final class AlertEngine {
  private static final Duration RESEND_INTERVAL = Duration.ofMinutes(1);
  private static final WebhookSender PINGER =
      WebhookSender.withTimeout(Duration.ofSeconds(10), SsrfAddressFilter.ANY);

  /// Longer than the default timeout of a channel, which a dead mount can outlast.
  private static final Duration DELIVERY_WAIT = Duration.ofSeconds(45);

  private static final String STANDING = "standing";
  private static final String PING = "ping/";

  private final AlertStore store;
  private final AlertCache cache;
  private final NotificationChannelContext context;
  private final InstantSource clock;
  private final Consumer<NotificationDeliveryAttempt> log;
  private final ReentrantLock evaluationLock = new ReentrantLock();
  private final ReentrantLock deliveryLock = new ReentrantLock();
  private final Map<String, ChannelStats> counts = new ConcurrentHashMap<>();
  private final IsolatedTaskRunner<String> deliveries =
      new IsolatedTaskRunner<>("notification", DELIVERY_WAIT);

  /// Why the last delivery to each failing receiver failed.
  private final Map<String, String> errors = new ConcurrentHashMap<>();

  private volatile Config setup;
  private @Nullable Instant resentAt;

  /// The configuration of the alert service.
  ///
  /// @param pings the heartbeat URL of each policy
  public record Config(
      AlertSettings settings, List<NotificationChannel> channels, Map<String, SecretSource> pings) {
    Optional<NotificationChannel> channel(String name) {
      return channels.stream().filter(channel -> channel.name().equals(name)).findFirst();
    }

    List<String> channelsOf(Alert alert) {
      return channels.stream()
          .map(NotificationChannel::name)
          .filter(name -> settings.routes().includes(alert.rule(), name))
          .toList();
    }

    boolean has(String receiver) {
      return receiver.startsWith(PING)
          ? pings.containsKey(receiver.substring(PING.length()))
          : channel(receiver).isPresent();
    }
  }

  /// What [#details] depends on. While it stays equal, only the times in the alerts' texts change.
  public record Revision(AlertState state, AlertSettings settings, List<Silence> activeSilences) {
    private AlertSettings settingsWithSilences() {
      return settings.withSilences(activeSilences);
    }
  }

  private record ChannelStats(long delivered, long failed, boolean isFailing) {
    ChannelStats plus(NotificationDeliveryAttempt.Result result) {
      var arrived = result == NotificationDeliveryAttempt.Result.DELIVERED;
      return new ChannelStats(delivered + (arrived ? 1 : 0), failed + (arrived ? 0 : 1), !arrived);
    }
  }

  /// Creates the service and resumes from the stored state.
  ///
  /// @param log receives each delivery attempt
  /// @throws StateDatabaseException if a newer version wrote the state file
  public AlertEngine(
      StateDatabase database,
      Config setup,
      NotificationChannelContext context,
      Consumer<NotificationDeliveryAttempt> log)
      throws StateDatabaseException {
    this.store = AlertStore.open(database);
    this.cache = new AlertCache(store);
    this.setup = setup;
    this.context = context;
    this.clock = context.clock();
    this.log = log;
    store.failing().forEach(receiver -> counts.put(receiver, new ChannelStats(0, 0, true)));
  }

  /// Switches to another configuration. Messages queued for a removed channel are dropped.
  public void reconfigure(Config other) {
    setup = other;
  }

  /// Evaluates once, and stores the alerts and their notifications.
  ///
  /// @param advisors by the name of a host; none for one that does not answer
  public void evaluate(
      List<MetricSample> observations, Function<String, Optional<RemedyAdvisor>> advisors) {
    evaluationLock.lock();
    try {
      var now = clock.instant();
      var current = setup;
      var before = cache.state();
      var evaluation =
          AlertEvaluator.evaluate(
              before, observations, advisors, store.withSilences(current.settings()), now);
      var posts = posts(evaluation, current, now);
      var state = withChannels(evaluation, current);
      if (!posts.isEmpty() || !state.equals(before) || cache.isBehind()) {
        cache.save(state, posts, now);
      }

    } finally {
      evaluationLock.unlock();
    }
  }

  private List<OutgoingMessage> posts(AlertEvaluation evaluation, Config current, Instant now) {
    var posts = new ArrayList<OutgoingMessage>();
    evaluation.message().ifPresent(message -> posts.addAll(posts(message, current, _ -> true)));
    for (var channel : current.channels()) {
      if (!channel.requiresResend()) {
        var missed =
            new AlertNotificationBatch(
                now.toEpochMilli() + "-routed", now, missedBy(channel, evaluation));
        posts.addAll(posts(missed, current, channel::equals));
      }
    }
    if (resentAt == null || resentAt.isAfter(now) || !resentAt.plus(RESEND_INTERVAL).isAfter(now)) {
      var standing = new AlertNotificationBatch(STANDING, now, evaluation.firing());
      posts.addAll(posts(standing, current, NotificationChannel::requiresResend));
      resentAt = now;
    }
    return posts;
  }

  /// The firing alerts that were announced while they were not routed to a channel.
  private static List<AlertNotification> missedBy(
      NotificationChannel channel, AlertEvaluation evaluation) {
    var due =
        evaluation.message().stream()
            .flatMap(message -> message.notices().stream())
            .map(notice -> notice.alert().fingerprint())
            .collect(Collectors.toSet());
    return evaluation.firing().stream()
        .filter(notice -> {
          var announced = notice.alert().announced();
          return announced != null
              && !announced.channels().contains(channel.name())
              && !due.contains(notice.alert().fingerprint());
        })
        .toList();
  }

  /// The new state, in which each announced alert that fires is known to all its channels.
  private static AlertState withChannels(AlertEvaluation evaluation, Config current) {
    var firing =
        evaluation.firing().stream().map(AlertNotification::alert).collect(Collectors.toSet());
    var alerts = new ArrayList<Alert>();
    for (var alert : evaluation.state().alerts()) {
      var last = alert.announced();
      alerts.add(
          last == null || !firing.contains(alert)
              ? alert
              : alert.withAnnouncement(
                  new Alert.Announcement(
                      last.level(), last.severity(), last.at(), current.channelsOf(alert))));
    }
    return new AlertState(alerts, evaluation.state().messagedAt());
  }

  /// For each wanted channel, the part of a message that is routed to it.
  private static List<OutgoingMessage> posts(
      AlertNotificationBatch message, Config current, Predicate<NotificationChannel> wanted) {
    var routes = current.settings().routes();
    var posts = new ArrayList<OutgoingMessage>();
    for (var channel : current.channels()) {
      var notices =
          message.notices().stream()
              .filter(notice -> routes.includes(notice.alert().rule(), channel.name()))
              .toList();
      if (wanted.test(channel) && !notices.isEmpty()) {
        var part = new AlertNotificationBatch(message.id(), message.at(), notices);
        posts.add(new OutgoingMessage(channel.name(), part.id(), Json.writeString(part)));
      }
    }
    return posts;
  }

  /// Sends [events][AlertNotification#info] in one message, unless they are silenced.
  public void sendEvents(List<AlertNotification> events) {
    if (events.isEmpty()) {
      return;
    }
    var now = clock.instant();
    var silences = silences();
    var notices =
        events.stream()
            .filter(notice ->
                silences.stream()
                    .noneMatch(silence -> silence.covers(notice.alert(), notice.severity(), now)))
            .toList();
    var id = "%d-%s".formatted(now.toEpochMilli(), events.getFirst().alert().fingerprint());
    posts(new AlertNotificationBatch(id, now, notices), setup, _ -> true)
        .forEach(post -> cache.put(post, now));
  }

  /// Queues a heartbeat, if the policy has a ping URL.
  public void ping(DeadMansSwitchPing ping) {
    if (setup.pings().containsKey(ping.policy())) {
      cache.put(
          new OutgoingMessage(PING + ping.policy(), ping.kind() + "-" + ping.at(), ping.detail()),
          clock.instant());
    }
  }

  /// Delivers all due messages, in order per receiver and in parallel across receivers, and waits
  /// for completion, except for a receiver that hangs. One call never sends a message twice.
  ///
  /// @return when the next delivery is due; empty if none is pending
  public Optional<Instant> deliver() {
    deliveryLock.lock();
    try {

      deliveries.run(due(Set.of()).map(OutboxEntry::receiver).toList(), this::deliverTo);
      var hanging = deliveries.running(Duration.ZERO);
      return cache.heads().stream()
          .filter(entry -> !hanging.contains(entry.receiver()))
          .map(OutboxEntry::due)
          .min(Comparator.naturalOrder());
    } finally {
      deliveryLock.unlock();
    }
  }

  private void deliverTo(String receiver) {
    var tried = new HashSet<Long>();
    while (true) {
      var next = due(tried).filter(entry -> entry.receiver().equals(receiver)).findFirst();
      if (next.isEmpty()) {
        return;
      }
      tried.add(next.get().number());
      deliver(next.get());
    }
  }

  private Stream<OutboxEntry> due(Set<Long> tried) {
    var now = clock.instant();
    return cache.heads().stream()
        .filter(entry -> !entry.due().isAfter(now) && !tried.contains(entry.number()));
  }

  private void deliver(OutboxEntry entry) {
    var receiver = entry.receiver();
    int retries =
        setup
            .channel(receiver)
            .map(NotificationChannel::retries)
            .orElse(NotificationChannel.DEFAULT_RETRIES);
    var delivery =
        NotificationDeliveryAttempt.attempt(
            receiver,
            entry.message(),
            entry.attempts() + 1,
            retries,
            entry.queuedAt(),
            clock.instant(),
            () -> send(entry));
    delivery.retryAt().ifPresentOrElse(at -> cache.delay(entry, at), () -> cache.remove(entry));
    var before = counts.getOrDefault(receiver, new ChannelStats(0, 0, false));
    var after =
        before.plus(delivery.result()); // each receiver has at most one delivery in progress
    counts.put(receiver, after);
    errors.compute(receiver, (_, _) -> after.isFailing() ? delivery.reason() : null);
    if (after.isFailing() != before.isFailing()) {
      cache.recordFailing(receiver, after.isFailing());
    }
    log.accept(delivery);
  }

  private void send(OutboxEntry entry) throws NotificationDeliveryException {
    try {
      if (entry.receiver().startsWith(PING)) {
        sendPing(entry.receiver().substring(PING.length()), entry);
      } else {
        setup
            .channel(entry.receiver())
            .orElseThrow(
                () -> NotificationDeliveryException.permanent("the channel no longer exists"))
            .deliver(AlertJson.parseStored(entry.body(), AlertNotificationBatch.class), context);
      }
    } catch (InvalidJsonException e) {
      throw NotificationDeliveryException.permanent(
          "the queued message cannot be read: " + e.getMessage());
    } catch (RuntimeException e) {
      // An unreadable or unsendable entry must not block the others.
      throw NotificationDeliveryException.permanent(
          "cannot send the message: " + e.getClass().getName());
    }
  }

  private void sendPing(String policy, OutboxEntry entry) throws NotificationDeliveryException {
    var address = setup.pings().get(policy);
    if (address == null) {
      throw NotificationDeliveryException.permanent("the policy no longer has a ping URL");
    }
    var kind =
        DeadMansSwitchPing.Kind.valueOf(entry.message().substring(0, entry.message().indexOf('-')));
    PINGER.ping(context.address("of policy " + policy, address), kind, entry.body());
  }

  /// All firing, pending and recently resolved alerts.
  public List<Alert> alerts() {
    return cache.state().alerts();
  }

  /// The alerts with their display details, firing ones first.
  public List<AlertDetails> details() {
    return AlertEvaluator.known(
        cache.state(), store.withSilences(setup.settings()), clock.instant());
  }

  /// Returns the current revision, without the cost of rendering each alert.
  public Revision revision() {
    var now = clock.instant();
    var active = silences().stream().filter(silence -> silence.isActive(now)).toList();
    return new Revision(cache.state(), setup.settings(), active);
  }

  /// The status of everything, as of the last evaluation.
  public HealthOverview statuses() {
    return HealthOverview.ofSummaries(setup.settings().rules(), summaries(revision()));
  }

  /// The alerts of a revision, without their texts.
  public List<AlertSummary> summaries(Revision revision) {
    return AlertEvaluator.summaries(
        revision.state(), revision.settingsWithSilences(), clock.instant());
  }

  /// Renders one alert of a revision.
  public AlertDetails details(Revision revision, Alert alert) {
    return AlertEvaluator.details(alert, revision.settingsWithSilences(), clock.instant());
  }

  /// The silences of the configuration and those that were added, ended ones included.
  List<Silence> silences() {
    return store.withSilences(setup.settings()).silences();
  }

  /// Whether the state file is unwritable, so that alerts are in memory only.
  public boolean isStateBehind() {
    return cache.isBehind();
  }

  /// Returns a problem for each channel whose last delivery failed or hangs. Never blocks.
  public List<Problem> channelFaults() {
    var faults = new ArrayList<Problem>();
    for (var channel : deliveries.running(DELIVERY_WAIT)) {
      faults.add(
          ComponentSupervisor.fault(
              "channel " + channel,
              "a delivery does not end; check the channel's files and server"));
    }
    errors.forEach((channel, reason) -> {
      if (setup.has(channel)) {
        faults.add(
            Problem.of(ProblemCode.CHANNEL_FAILING, "channel " + channel, reason)
                .withArguments(Map.of("channel", channel)));
      }
    });
    return faults;
  }

  /// Returns delivery statistics since startup as metric samples.
  public List<MetricSample> observations() {
    var observations = new ArrayList<MetricSample>();
    var current = setup;
    counts.forEach((channel, count) -> {
      if (!current.has(channel)) {
        return; // the channel was removed from the configuration
      }
      var labels = new HashMap<>(Map.of("channel", channel));
      observations.add(Metric.ALERT_CHANNEL_FAILING.of(labels, count.isFailing()));
      labels.put("result", "delivered");
      observations.add(Metric.ALERTS_SENT_TOTAL.of(labels, (double) count.delivered()));
      labels.put("result", "failed");
      observations.add(Metric.ALERTS_SENT_TOTAL.of(labels, (double) count.failed()));
    });
    return observations;
  }
}
