package io.lumeo.alerts;

import static io.lumeo.alerts.Seen.snapshot;
import static io.lumeo.alerts.Seen.up;
import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.alerts.AlertSettings.Routes;
import io.lumeo.alerts.Alerting.Setup;
import io.lumeo.alerts.Samples.Kept;
import io.lumeo.alerts.channel.Channel;
import io.lumeo.alerts.channel.ChannelContext;
import io.lumeo.alerts.channel.Delivery;
import io.lumeo.alerts.channel.Ping;
import io.lumeo.alerts.metrics.Observation;
import io.lumeo.state.Database;
import io.lumeo.state.StateLocation;
import io.lumeo.state.StateLocation.SqliteFile;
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

class AlertingTest {

  @TempDir Path directory;
  private final SimulatedClock clock = new SimulatedClock();
  private final ChannelContext context = Samples.context(Samples.CONTEXT.programs(), clock::now);
  private final Kept mail = new Kept("mail");
  private final List<Delivery> log = new ArrayList<>();
  private Setup setup = setup(mail);
  private Database database;
  private Alerting alerting;

  /// Where it is remembered.
  StateLocation place() {
    return new SqliteFile(directory.resolve("state.db"));
  }

  @BeforeEach
  void open() throws IOException {
    database = Database.open(place());
    alerting = new Alerting(database, setup, context, this::note);
  }

  private synchronized void note(Delivery delivery) {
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

  private static Setup setup(Channel... channels) {
    return setup(new Routes(Stream.of(channels).map(Channel::name).toList(), Map.of()), channels);
  }

  private static Setup setup(Routes routes, Channel... channels) {
    var settings =
        new AlertSettings(
            Rules.defaults(), List.of(), routes, Duration.ofHours(4), Duration.ofMinutes(1));
    return new Setup(settings, List.of(channels), Map.of());
  }

  private void look(List<Observation> observations) {
    alerting.look(observations, _ -> Optional.empty());
  }

  @Test
  void whatIsFoundIsDeliveredAndReported() {
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(mail.messages).isEmpty();
    assertThat(alerting.deliver()).isEmpty();
    assertThat(mail.subjects())
        .containsExactly("[critical] Snapshot vg0/db-snap on db1 has used 95 % of its store");
    assertThat(log)
        .singleElement()
        .satisfies(delivery -> {
          assertThat(delivery.result()).isEqualTo(Delivery.Result.DELIVERED);
          assertThat(delivery.channel()).isEqualTo("mail");
          assertThat(delivery.attempt()).isEqualTo(1);
        });
    assertThat(alerting.alerts()).hasSize(1);
  }

  @Test
  void newsIsDeliveredOnceAndIsNoAlert() throws IOException {
    var labels = new TreeMap<>(Map.of("host", "db1"));
    alerting.inform(
        List.of(
            Notice.info(
                "Extended", labels, new AlertText("It grew", "Fine.", List.of()), clock.now())));
    restart();
    alerting.deliver();
    alerting.deliver();
    assertThat(mail.subjects()).containsExactly("[info] It grew");
    assertThat(alerting.alerts()).isEmpty();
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
  void whatAnotherVersionStoredIsDroppedAndRaisedAgain() throws IOException {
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

  /// As on a full disk.
  private void letStateTakeWrites(boolean takesThem) {
    for (var table : List.of("alert", "alert_outbox")) {
      for (var change : List.of("INSERT", "DELETE")) {
        var name = table + "_" + change;
        database.write(handle ->
            handle.execute(takesThem ? taking(name, table) : refusing(name, change, table)));
      }
    }
  }

  /// What has a table refuse a change.
  String refusing(String name, String change, String table) {
    return "CREATE TRIGGER %s BEFORE %s ON %s BEGIN SELECT RAISE(ABORT, 'full'); END"
        .formatted(name, change, table);
  }

  /// What has it take the change again.
  String taking(String name, String table) {
    return "DROP TRIGGER " + name;
  }

  @Test
  void whatTheStateFileDoesNotTakeIsToldAllTheSameAndOnce() throws IOException {
    look(List.of(up("db1"), snapshot(0.75)));
    letStateTakeWrites(false);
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

    letStateTakeWrites(true);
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
  void whatIsNotTakenIsTriedAgainLaterAndInOrder() {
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
    assertThat(log.stream().map(Delivery::result))
        .containsExactly(
            Delivery.Result.DELAYED,
            Delivery.Result.DELAYED,
            Delivery.Result.DELIVERED,
            Delivery.Result.DELIVERED);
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
        .extracting(Delivery::result)
        .isEqualTo(Delivery.Result.GIVEN_UP);
    assertThat(alerting.observations())
        .contains(
            Observation.of("lumeo_alert_channel_failing", Map.of("channel", "mail"), 1),
            Observation.of(
                "lumeo_alerts_sent_total", Map.of("channel", "mail", "result", "failed"), 12));

    // The alert about it neither ends nor begins anew because somebody has started the agent.
    restart();
    var failing = Observation.of("lumeo_alert_channel_failing", Map.of("channel", "mail"), 1);
    assertThat(alerting.observations()).contains(failing);
    alerting.use(setup());
    assertThat(alerting.observations()).isEmpty();
  }

  @Test
  void aReceiverThatSaysNoIsNotAskedAgain() {
    mail.refusesForGood = true;
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .singleElement()
        .extracting(Delivery::result)
        .isEqualTo(Delivery.Result.GIVEN_UP);
  }

  @Test
  void oneDeadReceiverDelaysNoOther() {
    var chat = new Kept("chat");
    mail.refusals = 1;
    alerting.use(setup(mail, chat));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(chat.messages).hasSize(1);
    assertThat(mail.messages).isEmpty();
  }

  @Test
  void aChannelHearsOfTheRulesThatAreRoutedToIt() {
    var chat = new Kept("chat");
    alerting.use(
        setup(new Routes(List.of("mail"), Map.of("SnapshotFull", List.of("chat"))), mail, chat));
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(chat.messages).hasSize(1);
    assertThat(mail.messages).isEmpty();
  }

  @Test
  void aChannelIsTriedAgainAsOftenAsItSays() {
    mail.refusals = 100;
    mail.retries = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    assertThat(alerting.deliver()).isPresent();
    clock.advance(Duration.ofMinutes(1));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .extracting(Delivery::result)
        .containsExactly(Delivery.Result.DELAYED, Delivery.Result.GIVEN_UP);
  }

  @Test
  void aChannelThatForgetsIsToldEachMinuteOfAllThatStands() {
    var forgetful = new Kept("am", true);
    alerting.use(setup(forgetful));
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
  void whatWaitsForAChannelThatIsNoMoreIsDropped() {
    mail.refusals = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    alerting.use(setup());
    clock.advance(Duration.ofMinutes(1));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .last()
        .satisfies(delivery -> {
          assertThat(delivery.result()).isEqualTo(Delivery.Result.GIVEN_UP);
          assertThat(delivery.reason()).contains("the channel no longer exists");
        });
  }

  @Test
  void whatWaitedForADayIsOfNoUse() {
    mail.refusals = 1;
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    clock.advance(Duration.ofHours(25));
    assertThat(alerting.deliver()).isEmpty();
    assertThat(mail.messages).isEmpty();
    assertThat(log).last().extracting(Delivery::result).isEqualTo(Delivery.Result.GIVEN_UP);
  }

  @Test
  void aTestGoesOutAtOnceAndSaysHowItWent() {
    var delivery = mail.test(context);
    assertThat(delivery.result()).isEqualTo(Delivery.Result.DELIVERED);
    assertThat(mail.messages.getFirst().text()).contains("check that notifications arrive");
    mail.refusesForGood = true;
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
    alerting.silence(silence);
    restart();
    assertThat(alerting.silences()).containsExactly(silence);
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).isEmpty();
    assertThat(alerting.endSilence("s1")).isTrue();
    assertThat(alerting.endSilence("s1")).isFalse();
    look(List.of(up("db1"), snapshot(0.95)));
    alerting.deliver();
    assertThat(mail.messages).hasSize(1);
  }

  @Test
  void aPolicySignalsItsLifeAndOneWithoutAnAddressDoesNot() throws IOException {
    try (var receiver = Receiver.open()) {
      alerting.use(
          new Setup(
              AlertSettings.defaults(),
              List.of(),
              Map.of("nightly", Samples.written(receiver.at("/ping/abc")))));
      alerting.ping(new Ping("nightly", Ping.Kind.START, clock.now(), ""));
      alerting.ping(new Ping("nightly", Ping.Kind.FAIL, clock.now(), "the group is full"));
      alerting.ping(new Ping("nightly", Ping.Kind.SUCCESS, clock.now(), ""));
      alerting.ping(new Ping("hourly", Ping.Kind.SUCCESS, clock.now(), ""));
      assertThat(alerting.deliver()).isEmpty();
      assertThat(receiver.requests.stream().map(Receiver.Request::path))
          .containsExactly("/ping/abc/start", "/ping/abc/fail", "/ping/abc");
      assertThat(receiver.requests.get(1).body()).isEqualTo("the group is full");
      assertThat(setup.toString()).doesNotContain("abc");
    }
  }

  @Test
  void aPingForAPolicyThatLostItsAddressIsDropped() {
    var lost = Map.of("nightly", Samples.written("http://127.0.0.1:1/"));
    alerting.use(new Setup(AlertSettings.defaults(), List.of(), lost));
    alerting.ping(new Ping("nightly", Ping.Kind.START, clock.now(), ""));
    alerting.use(setup());
    assertThat(alerting.deliver()).isEmpty();
    assertThat(log)
        .singleElement()
        .satisfies(delivery -> assertThat(delivery.reason()).contains("no longer has a ping URL"));
  }

  /// Whatever fails and whenever the process is restarted: what arrives is a story that makes
  /// sense, and at its end nothing is owed.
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
    assertThat(mail.messages.stream().map(Message::id)).doesNotHaveDuplicates();
    var copy = directory.resolve("copy.db");
    database.copyTo(copy);
    assertThat(Files.size(copy)).isLessThan(1 << 20);
  }

  @Test
  void theWaitDoublesUpToItsLimit() {
    var now = clock.now();
    Map.of(1, 10, 3, 40, 39, 1800)
        .forEach((attempt, seconds) ->
            assertThat(new Delivery("c", "m", attempt, now, Delivery.Result.DELAYED, "").retryAt())
                .contains(now.plusSeconds(seconds)));
    assertThat(new Delivery("c", "m", 12, now, Delivery.Result.GIVEN_UP, "").retryAt()).isEmpty();
  }
}
