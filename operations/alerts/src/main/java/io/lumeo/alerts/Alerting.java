package io.lumeo.alerts;

import io.lumeo.alerts.AlertStore.Entry;
import io.lumeo.alerts.AlertStore.Post;
import io.lumeo.alerts.channel.AddressRule;
import io.lumeo.alerts.channel.AlertJson;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.ChannelContext;
import io.lumeo.alerts.channel.Delivery;
import io.lumeo.alerts.channel.DeliveryFailure;
import io.lumeo.alerts.channel.Ping;
import io.lumeo.alerts.channel.SecretSource;
import io.lumeo.alerts.channel.WebhookSender;
import io.lumeo.alerts.metrics.Metric;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.common.json.InvalidJsonException;
import io.lumeo.common.json.Json;
import io.lumeo.state.Database;
import io.lumeo.state.StateException;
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
import java.util.concurrent.Executors;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The alerting service: evaluates observations, stores alerts in the state file and delivers
/// notifications. The caller supplies the time: it calls [#look] at each poll, and [#deliver] when
/// that says so.
///
/// Delivery is at least once, across crashes, in order per channel, until the retries are used up;
/// every attempt is reported. Safe for use by several threads.
public final class Alerting {
  private static final Duration STANDING_EVERY = Duration.ofMinutes(1);
  private static final WebhookSender PINGER =
      WebhookSender.within(Duration.ofSeconds(10), AddressRule.ANY);
  private static final Duration SILENCES_KEPT = Duration.ofDays(90);
  private static final String STANDING = "standing";
  private static final String PING = "ping/";

  private final AlertStore store;
  private final AlertMemory memory;
  private final ChannelContext context;
  private final InstantSource clock;
  private final Consumer<Delivery> log;
  private final ReentrantLock looking = new ReentrantLock();
  private final ReentrantLock delivering = new ReentrantLock();
  private final Map<String, ChannelCount> counts = new ConcurrentHashMap<>();
  private volatile Setup setup;
  private @Nullable Instant stoodAt;

  /// The configuration of the alert service.
  ///
  /// @param pings the heartbeat URL of each policy
  public record Setup(
      AlertSettings settings, List<Channel> channels, Map<String, SecretSource> pings) {
    Optional<Channel> channel(String name) {
      return channels.stream().filter(channel -> channel.name().equals(name)).findFirst();
    }

    boolean has(String receiver) {
      return receiver.startsWith(PING)
          ? pings.containsKey(receiver.substring(PING.length()))
          : channel(receiver).isPresent();
    }
  }

  private record ChannelCount(long delivered, long failed, boolean isFailing) {
    ChannelCount plus(Delivery.Result result) {
      var arrived = result == Delivery.Result.DELIVERED;
      return new ChannelCount(delivered + (arrived ? 1 : 0), failed + (arrived ? 0 : 1), !arrived);
    }
  }

  /// Creates the service and resumes from the stored state.
  ///
  /// @param log receives each delivery attempt
  /// @throws StateException if a newer version wrote the state file
  public Alerting(Database database, Setup setup, ChannelContext context, Consumer<Delivery> log)
      throws StateException {
    this.store = AlertStore.open(database);
    this.memory = new AlertMemory(store);
    this.setup = setup;
    this.context = context;
    this.clock = context.clock();
    this.log = log;
    store.failing().forEach(receiver -> counts.put(receiver, new ChannelCount(0, 0, true)));
  }

  /// Switches to another configuration. Messages queued for a removed channel are dropped.
  public void use(Setup other) {
    setup = other;
  }

  /// Evaluates once, and stores the alerts and their notifications.
  ///
  /// @param advisors by the name of a host; none for one that does not answer
  public void look(List<Observation> observations, Function<String, Optional<RemedyAdvisor>> advisors) {
    looking.lock();
    try {
      var now = clock.instant();
      var current = setup;
      var before = memory.state();
      var evaluation =
          Evaluator.evaluate(
              before, observations, advisors, store.withSilences(current.settings()), now);
      var posts = posts(evaluation, current, now);
      if (!posts.isEmpty() || !evaluation.state().equals(before) || memory.isBehind()) {
        memory.save(evaluation.state(), posts, now);
      }

    } finally {
      looking.unlock();
    }
  }

  private List<Post> posts(Evaluation evaluation, Setup current, Instant now) {
    var posts = new ArrayList<Post>();
    evaluation.message().ifPresent(message -> posts.addAll(posts(message, current, _ -> true)));
    if (stoodAt == null || stoodAt.isAfter(now) || !stoodAt.plus(STANDING_EVERY).isAfter(now)) {
      var standing = new Message(STANDING, now, evaluation.standing());
      posts.addAll(posts(standing, current, Channel::wantsWhatStands));
      stoodAt = now;
    }
    return posts;
  }

  /// For each wanted channel, the part of a message that is routed to it.
  private static List<Post> posts(Message message, Setup current, Predicate<Channel> wanted) {
    var routes = current.settings().routes();
    var posts = new ArrayList<Post>();
    for (var channel : current.channels()) {
      var notices =
          message.notices().stream()
              .filter(notice -> routes.of(notice.alert().rule()).contains(channel.name()))
              .toList();
      if (wanted.test(channel) && !notices.isEmpty()) {
        var part = new Message(message.id(), message.at(), notices);
        posts.add(new Post(channel.name(), part.id(), Json.writeString(part)));
      }
    }
    return posts;
  }

  /// Sends [events][Notice#info] in one message, unless they are silenced.
  public void inform(List<Notice> news) {
    if (news.isEmpty()) {
      return;
    }
    var now = clock.instant();
    var silences = silences();
    var notices =
        news.stream()
            .filter(notice ->
                silences.stream()
                    .noneMatch(silence -> silence.covers(notice.alert(), notice.severity(), now)))
            .toList();
    var id = "%d-%s".formatted(now.toEpochMilli(), news.getFirst().alert().fingerprint());
    posts(new Message(id, now, notices), setup, _ -> true).forEach(post -> memory.put(post, now));
  }

  /// Queues a heartbeat, if the policy has a ping URL.
  public void ping(Ping ping) {
    if (setup.pings().containsKey(ping.policy())) {
      memory.put(
          new Post(PING + ping.policy(), ping.kind() + "-" + ping.at(), ping.detail()),
          clock.instant());
    }
  }

  /// Delivers all that is due, in order per receiver and in parallel across receivers, and waits
  /// for it. One call never sends a message twice.
  ///
  /// @return when something will be due next; nothing if all is delivered
  public Optional<Instant> deliver() {
    delivering.lock();
    try {
      var tried = new HashSet<Long>();
      for (var due = due(tried); !due.isEmpty(); due = due(tried)) {
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
          due.forEach(entry -> threads.execute(() -> deliver(entry)));
        }
      }
      return memory.heads().stream().map(Entry::due).min(Comparator.naturalOrder());
    } finally {
      delivering.unlock();
    }
  }

  private List<Entry> due(Set<Long> tried) {
    var now = clock.instant();
    return memory.heads().stream()
        .filter(entry -> !entry.due().isAfter(now) && tried.add(entry.number()))
        .toList();
  }

  private void deliver(Entry entry) {
    var receiver = entry.receiver();
    int retries = setup.channel(receiver).map(Channel::retries).orElse(Channel.DEFAULT_RETRIES);
    var delivery =
        Delivery.attempt(
            receiver,
            entry.message(),
            entry.attempts() + 1,
            retries,
            entry.made(),
            clock.instant(),
            () -> send(entry));
    delivery.retryAt().ifPresentOrElse(at -> memory.delay(entry, at), () -> memory.remove(entry));
    var before = counts.getOrDefault(receiver, new ChannelCount(0, 0, false));
    var after = before.plus(delivery.result()); // of one receiver there is one delivery at a time
    counts.put(receiver, after);
    if (after.isFailing() != before.isFailing()) {
      memory.note(receiver, after.isFailing());
    }
    log.accept(delivery);
  }

  private void send(Entry entry) throws DeliveryFailure {
    try {
      if (entry.receiver().startsWith(PING)) {
        sendPing(entry.receiver().substring(PING.length()), entry);
      } else {
        setup
            .channel(entry.receiver())
            .orElseThrow(() -> DeliveryFailure.lasting("the channel no longer exists"))
            .deliver(AlertJson.stored(entry.body(), Message.class), context);
      }
    } catch (InvalidJsonException e) {
      throw DeliveryFailure.lasting("the queued message cannot be read: " + e.getMessage());
    } catch (RuntimeException e) {
      // An unreadable or unsendable entry must not block the others.
      throw DeliveryFailure.lasting("cannot send the message: " + e.getClass().getName());
    }
  }

  private void sendPing(String policy, Entry entry) throws DeliveryFailure {
    var address = setup.pings().get(policy);
    if (address == null) {
      throw DeliveryFailure.lasting("the policy no longer has a ping URL");
    }
    var kind = Ping.Kind.valueOf(entry.message().substring(0, entry.message().indexOf('-')));
    PINGER.ping(context.address("of policy " + policy, address), kind, entry.body());
  }

  /// All firing, pending and recently resolved alerts.
  public List<Alert> alerts() {
    return memory.state().alerts();
  }

  /// The alerts with their display details, firing ones first.
  public List<KnownAlert> known() {
    return Evaluator.known(memory.state(), store.withSilences(setup.settings()), clock.instant());
  }

  /// The status of everything, as of the last evaluation.
  public StatusBoard statuses() {
    return new StatusBoard(setup.settings().rules(), known());
  }

  /// The silences of the configuration and those that were added, ended ones included.
  public List<Silence> silences() {
    return store.withSilences(setup.settings()).silences();
  }

  /// Adds a silence, in place of one with the same id.
  public void silence(Silence silence) {
    store.forgetSilencesBefore(clock.instant().minus(SILENCES_KEPT));
    store.add(silence);
  }

  /// Ends a silence, and says whether there was one.
  public boolean endSilence(String id) {
    return store.removeSilence(id);
  }

  /// Whether the state file is unwritable, so that alerts are in memory only.
  public boolean isStateBehind() {
    return memory.isBehind();
  }

  /// How deliveries went since the start, as observations.
  public List<Observation> observations() {
    var observations = new ArrayList<Observation>();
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
