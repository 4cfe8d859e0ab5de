package io.lumeo.alerts;

import static io.lumeo.alerts.EvaluatorHarness.snapshot;
import static io.lumeo.alerts.EvaluatorHarness.up;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertEngine.Config;
import io.lumeo.alerts.AlertFixtures.RecordingChannel;
import io.lumeo.alerts.AlertSettings.Routes;
import io.lumeo.alerts.channel.DeadMansSwitchPing;
import io.lumeo.alerts.channel.NotificationChannel;
import io.lumeo.alerts.channel.NotificationChannelContext;
import io.lumeo.alerts.channel.NotificationDeliveryAttempt;
import io.lumeo.alerts.metrics.MetricSample;
import io.lumeo.state.StateDatabase;
import io.lumeo.state.StateDatabaseLocation;
import io.lumeo.state.StateDatabaseLocation.SqliteFile;
import io.lumeo.testing.SeededTest;
import io.lumeo.testing.SimulatedClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlertEngineTest {

  @TempDir Path directory;
  private final SimulatedClock clock = new SimulatedClock();
  private final NotificationChannelContext context =
      AlertFixtures.context(AlertFixtures.CONTEXT.programs(), clock::now);
  private final RecordingChannel mail = new RecordingChannel("mail");
  private final List<NotificationDeliveryAttempt> log = new ArrayList<>();
  private Config setup = setup(mail);
  private StateDatabase database;
  private AlertEngine alerting;

  /// Returns the location of the state database.
  StateDatabaseLocation place() {
    return new SqliteFile(directory.resolve("state.db"));
  }

  @BeforeEach
  void open() throws IOException {
    database = StateDatabase.open(place());
    alerting = new AlertEngine(database, setup, context, this::note);
  }

  private synchronized void note(NotificationDeliveryAttempt delivery) {
    log.add(delivery);
  }

  @AfterEach
  void close() {
    database.close();
  }

  private void restart() throws IOException {
    close();
    open();
  }

  private static Config setup(NotificationChannel... channels) {
    return setup(
        new Routes(Stream.of(channels).map(NotificationChannel::name).toList(), Map.of()),
        channels);
  }

  private static Config setup(Routes routes, NotificationChannel... channels) {
    var settings =
        new AlertSettings(
            BuiltInAlertRules.defaults(),
            List.of(),
            routes,
            Duration.ofHours(4),
            Duration.ofMinutes(1));
    return new Config(settings, List.of(channels), Map.of());
  }

  private void look(List<MetricSample> observations) {
    alerting.evaluate(observations, _ -> Optional.empty());
  }

  @Test
  void alertsAreDeliveredAndReported() {
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(mail.messages).isEmpty();
    assertThat(alerting.deliver()).isEmpty();
    assertThat(mail.subjects())
        .containsExactly("[critical] Snapshot vg0/db-snap on db1 has used 95 % of its store");
    assertThat(log)
        .singleElement()
        .satisfies(delivery -> {
          assertThat(delivery.result()).isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
          assertThat(delivery.channel()).isEqualTo("mail");
          assertThat(delivery.attempt()).isEqualTo(1);
        });
    assertThat(alerting.alerts()).hasSize(1);
  }

  @Test
  void newsIsDeliveredOnceAndIsNoAlert() throws IOException {
    var labels = new TreeMap<>(Map.of("host", "db1"));
    alerting.sendEvents(
        List.of(
            AlertNotification.info(
                "Extended", labels, new AlertText("It grew", "Fine.", List.of()), clock.now())));
    restart();
    alerting.deliver();
    alerting.deliver();
    assertThat(mail.subjects()).containsExactly("[info] It grew");
    assertThat(alerting.alerts()).isEmpty();
  }

  @Test
  void aNewChannelGetsTheFiringAlertsOnce() throws IOException {
    var chat = new RecordingChannel("chat");
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();

    setup = setup(Routes.ALL, mail, chat);
    for (int i = 0; i < 3; i++) {
      restart();
      clock.advance(Duration.ofSeconds(15));
      look(List.of(up("db1"), snapshot(0.95)));
      alerting.deliver();
    }

    assertThat(chat.subjects()).singleElement().asString().contains("has used 95 %");
    assertThat(mail.messages).hasSize(1);
  }

  @Test
  void aRestartRepeatsNothing() throws IOException {
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    restart();
    clock.advance(Duration.ofMinutes(5));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).hasSize(1);
  }

  @Test
  void aRestartLosesNothing() throws IOException {
    look(List.of(up("db1"), snapshot(0.95)));
    restart();
    alerting.deliver();
    assertThat(mail.messages).hasSize(1);
    look(List.of(up("db1"), snapshot(0.1)));
    restart();
    clock.advance(Duration.ofMinutes(5));
    look(List.of(up("db1"), snapshot(0.1)));
    restart();
    alerting.deliver();
    assertThat(mail.subjects()).hasSize(2).last().asString().startsWith("[resolved]");
  }

  @Test
  void alertsStoredByAnotherVersionAreDroppedAndRaisedAgain() throws IOException {
    look(List.of(up("db1"), snapshot(0.95)));
    for (var table : List.of("alert", "alert_outbox")) {
      database.write(handle -> handle.execute("UPDATE " + table + " SET body = '[]'"));
    }
    restart();
    alerting.deliver();
    assertThat(mail.messages).isEmpty();

    clock.advance(Duration.ofMinutes(5));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).hasSize(1);
  }

  /// Enables or disables writes to simulate a full disk.
  private void allowStateWrites(boolean takesThem) {
    for (var table : List.of("alert", "alert_outbox")) {
      for (var change : List.of("INSERT", "DELETE")) {
        var name = table + "_" + change;
        database.write(handle ->
            handle.execute(takesThem ? taking(name, table) : refusing(name, change, table)));
      }
    }
  }

  /// Returns SQL that makes a table reject a change.
  String refusing(String name, String change, String table) {
    return "CREATE TRIGGER %s BEFORE %s ON %s BEGIN SELECT RAISE(ABORT, 'full'); END"
        .formatted(name, change, table);
  }

  /// Returns SQL that makes the table accept the change again.
  String taking(String name, String table) {
    return "DROP TRIGGER " + name;
  }

  @Test
  void alertsAreSentOnceWhenStateIsUnwritable() throws IOException {
    look(List.of(up("db1"), snapshot(0.75)));
    allowStateWrites(false);
    alerting.deliver();
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    clock.advance(Duration.ofMinutes(1));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();

    assertThat(mail.subjects()).hasSize(2);
    assertThat(mail.subjects().getFirst()).startsWith("[warning]");
    assertThat(mail.subjects().getLast()).startsWith("[critical]");
    assertThat(alerting.isStateBehind()).isTrue();

    allowStateWrites(true);
    clock.advance(Duration.ofMinutes(1));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(alerting.isStateBehind()).isFalse();
    restart();
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).hasSize(2);
  }

  @Test
  void failedDeliveriesAreRetriedInOrder() {
    mail.refusals = 2;
    look(List.of(up("db1"), snapshot(0.75)));
    assertThat(alerting.deliver()).contains(clock.now().plusSeconds(10));
    clock.advance(Duration.ofSeconds(10));
    assertThat(alerting.deliver()).contains(clock.now().plusSeconds(20));
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).contains(clock.now().plusSeconds(20));
    assertThat(mail.messages).isEmpty();
    clock.advance(Duration.ofSeconds(20));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(mail.subjects()).hasSize(2).first().asString().startsWith("[warning]");
    assertThat(log.stream().map(NotificationDeliveryAttempt::result))
        .containsExactly(
            NotificationDeliveryAttempt.Result.DELAYED,
            NotificationDeliveryAttempt.Result.DELAYED,
            NotificationDeliveryAttempt.Result.DELIVERED,
            NotificationDeliveryAttempt.Result.DELIVERED);
    assertThat(log.getFirst().reason()).isEqualTo("not now");
  }

  @Test
  void aReceiverThatNeverTakesItIsGivenUpAfterItsRetries() throws IOException {
    mail.refusals = Integer.MAX_VALUE;
    look(List.of(up("db1"), snapshot(0.95)));
    for (var due = alerting.deliver(); due.isPresent(); due = alerting.deliver()) {
      clock.advance(Duration.between(clock.now(), due.get()));
    }
    assertThat(log)
        .hasSize(12)
        .last()
        .extracting(NotificationDeliveryAttempt::result)
        .isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);
    assertThat(alerting.observations())
        .contains(
            MetricSample.of("lumeo_alert_channel_failing", Map.of("channel", "mail"), 1),
            MetricSample.of(
                "lumeo_alerts_sent_total", Map.of("channel", "mail", "result", "failed"), 12));

    // An agent restart neither resolves the alert nor fires it again.
    restart();
    var failing = MetricSample.of("lumeo_alert_channel_failing", Map.of("channel", "mail"), 1);
    assertThat(alerting.observations()).contains(failing);
    alerting.reconfigure(setup());
    assertThat(alerting.observations()).isEmpty();
  }

  @Test
  void permanentFailureIsNotRetried() {
    mail.failsPermanently = true;
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .singleElement()
        .extracting(NotificationDeliveryAttempt::result)
        .isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);
  }

  @Test
  void oneDeadReceiverDelaysNoOther() {
    var chat = new RecordingChannel("chat");
    mail.refusals = 1;
    alerting.reconfigure(setup(mail, chat));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(chat.messages).hasSize(1);
    assertThat(mail.messages).isEmpty();
  }

  @Test
  void aChannelHearsOfTheRulesThatAreRoutedToIt() {
    var chat = new RecordingChannel("chat");
    alerting.reconfigure(
        setup(new Routes(List.of("mail"), Map.of("SnapshotFull", List.of("chat"))), mail, chat));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(chat.messages).hasSize(1);
    assertThat(mail.messages).isEmpty();
  }

  @Test
  void channelUsesConfiguredRetryCount() {
    mail.refusals = 100;
    mail.retries = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).isPresent();
    clock.advance(Duration.ofMinutes(1));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .extracting(NotificationDeliveryAttempt::result)
        .containsExactly(
            NotificationDeliveryAttempt.Result.DELAYED,
            NotificationDeliveryAttempt.Result.GIVEN_UP);
  }

  @Test
  void firingAlertsAreResentEveryMinute() {
    var forgetful = new RecordingChannel("am", true);
    alerting.reconfigure(setup(forgetful));
    for (var second = 0; second < 300; second += 15) {
      look(List.of(up("db1"), snapshot(0.95)));
      alerting.deliver();
      clock.advance(Duration.ofSeconds(15));
    }
    assertThat(forgetful.messages).hasSize(1 + 5);
    forgetful.refusals = 1;
    clock.advance(Duration.ofMinutes(1));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    clock.advance(Duration.ofMinutes(1));
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(forgetful.messages.getLast().at()).isEqualTo(clock.now());
  }

  @Test
  void pendingNotificationsForRemovedChannelAreDropped() {
    mail.refusals = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    alerting.reconfigure(setup());
    clock.advance(Duration.ofMinutes(1));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .last()
        .satisfies(delivery -> {
          assertThat(delivery.result()).isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);
          assertThat(delivery.reason()).contains("the channel no longer exists");
        });
  }

  @Test
  void messagesExpireAfterADay() {
    mail.refusals = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    clock.advance(Duration.ofHours(25));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(mail.messages).isEmpty();
    assertThat(log)
        .last()
        .extracting(NotificationDeliveryAttempt::result)
        .isEqualTo(NotificationDeliveryAttempt.Result.GIVEN_UP);
  }

  @Test
  void testMessageIsSentImmediately() {
    var delivery = mail.test(context);
    assertThat(delivery.result()).isEqualTo(NotificationDeliveryAttempt.Result.DELIVERED);
    assertThat(mail.messages.getFirst().text()).contains("check that notifications arrive");
    mail.failsPermanently = true;
    assertThat(mail.test(context).reason()).isEqualTo("never");
  }

  @Test
  void silencesOutliveARestart() throws IOException {
    var silence =
        new Silence(
            "s1",
            List.of(LabelMatcher.parse("host=\"db1\""), LabelMatcher.parse("lv!~\"a.*\"")),
            clock.now(),
            clock.now().plus(Duration.ofHours(1)),
            "ann",
            "new \"disks\"");
    AlertStore.view(database).add(silence);
    restart();
    assertThat(alerting.silences()).containsExactly(silence);
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).isEmpty();
    assertThat(AlertStore.view(database).removeSilence("s1")).isTrue();
    assertThat(AlertStore.view(database).removeSilence("s1")).isFalse();
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).hasSize(1);
  }

  @Test
  void revisionChangesWithAlertsRulesAndSilencesButNotWithTimeAlone() {
    var hour = Duration.ofHours(1);
    var start = clock.now().plus(hour);
    var matchers = List.of(LabelMatcher.parse("host=db1"));
    var silence = new Silence("s1", matchers, start, start.plus(hour), "ann", "new disks");
    var store = AlertStore.view(database);
    store.add(silence);
    List<Runnable> changes =
        List.of(
            () -> look(List.of(up("db1"), snapshot(0.95))),
            () -> clock.advance(hour), // the silence begins
            () -> store.removeSilence("s1"),
            () -> store.add(silence),
            () -> clock.advance(hour), // it ends
            () ->
                alerting.reconfigure(
                    new Config(setup.settings().withRules(List.of()), List.of(), Map.of())));

    for (var change : changes) {
      var before = alerting.revision();
      clock.advance(Duration.ofSeconds(1));
      assertThat(alerting.revision()).isEqualTo(before);
      change.run();
      assertThat(alerting.revision()).isNotEqualTo(before);
    }
  }

  @Test
  void onlyAPolicyWithAPingAddressIsPinged() throws IOException {
    try (var receiver = RecordingHttpServer.open()) {
      alerting.reconfigure(
          new Config(
              AlertSettings.defaults(),
              List.of(),
              Map.of("nightly", AlertFixtures.written(receiver.at("/ping/abc")))));
      alerting.ping(
          new DeadMansSwitchPing("nightly", DeadMansSwitchPing.Kind.START, clock.now(), ""));
      alerting.ping(
          new DeadMansSwitchPing(
              "nightly", DeadMansSwitchPing.Kind.FAIL, clock.now(), "the group is full"));
      alerting.ping(
          new DeadMansSwitchPing("nightly", DeadMansSwitchPing.Kind.SUCCESS, clock.now(), ""));
      alerting.ping(
          new DeadMansSwitchPing("hourly", DeadMansSwitchPing.Kind.SUCCESS, clock.now(), ""));
      assertThat(alerting.deliver()).isEmpty();
      assertThat(receiver.requests.stream().map(RecordingHttpServer.Request::path))
          .containsExactly("/ping/abc/start", "/ping/abc/fail", "/ping/abc");
      assertThat(receiver.requests.get(1).body()).isEqualTo("the group is full");
      assertThat(setup.toString()).doesNotContain("abc");
    }
  }

  @Test
  void aPingForAPolicyThatLostItsAddressIsDropped() {
    var lost = Map.of("nightly", AlertFixtures.written("http://127.0.0.1:1/"));
    alerting.reconfigure(new Config(AlertSettings.defaults(), List.of(), lost));
    alerting.ping(
        new DeadMansSwitchPing("nightly", DeadMansSwitchPing.Kind.START, clock.now(), ""));
    alerting.reconfigure(setup());
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .singleElement()
        .satisfies(delivery -> assertThat(delivery.reason()).contains("no longer has a ping URL"));
  }

  /// Despite random failures and restarts, the notification sequence is consistent and nothing
  /// remains undelivered.
  @SeededTest(seeds = 10)
  void noRestartAndNoRefusalBreaksTheStory(Random random) throws IOException {
    for (var look = 0; look < 60; look++) {
      mail.refusals = random.nextInt(3) == 0 ? random.nextInt(4) : 0;
      look(List.of(up("db1"), snapshot(random.nextBoolean() ? 0.95 : 0.1)));
      if (random.nextInt(8) == 0) {
        restart();
      }
      alerting.deliver();
      clock.advance(Duration.ofMinutes(random.nextInt(90)));
    }
    mail.refusals = 0;
    clock.advance(Duration.ofHours(10));
    look(List.of(up("db1"), snapshot(0.1)));
    clock.advance(Duration.ofHours(10));
    look(List.of(up("db1"), snapshot(0.1)));
    assertThat(alerting.deliver()).isEmpty();
    var firing = false;
    for (var message : mail.messages) {
      for (var notice : message.notices()) {
        switch (notice.kind()) {
          case FIRING -> assertThat(firing).isFalse();
          case WORSE, STILL_FIRING, RESOLVED -> assertThat(firing).isTrue();
        }
        firing = !notice.isResolved();
      }
    }
    assertThat(firing).isFalse();
    assertThat(mail.messages.stream().map(AlertNotificationBatch::id)).doesNotHaveDuplicates();
    var copy = directory.resolve("copy.db");
    database.copyTo(copy);
    assertThat(Files.size(copy)).isLessThan(1 << 20);
  }

  @Test
  void theWaitDoublesUpToItsLimit() {
    var now = clock.now();
    Map.of(1, 10, 3, 40, 39, 1800)
        .forEach((attempt, seconds) ->
            assertThat(
                    new NotificationDeliveryAttempt(
                            "c", "m", attempt, now, NotificationDeliveryAttempt.Result.DELAYED, "")
                        .retryAt())
                .contains(now.plusSeconds(seconds)));
    assertThat(
            new NotificationDeliveryAttempt(
                    "c", "m", 12, now, NotificationDeliveryAttempt.Result.GIVEN_UP, "")
                .retryAt())
        .isEmpty();
  }
}
