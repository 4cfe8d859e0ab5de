package io.lumeo.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.holder.HolderRequest;
import io.lumeo.block.holder.HolderRequest.RequestState;
import io.lumeo.testing.SeededTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AttachmentSupervisorTest {
  private static final List<String> VOLUMES = List.of("a", "b", "c");

  @TempDir private Path directory;
  private SimulatedDevices host;
  private AttachmentSupervisor supervisor;

  @BeforeEach
  void start() {
    host = new SimulatedDevices(directory);
    restart();
  }

  /// Commands and the daemon fail or are killed at any step. [SimulatedDevices] checks that no
  /// device is harmed, and the daemon must then repair everything.
  @SeededTest(seeds = 60)
  void everyDeviceIsServedAndNothingElseRemains(Random random) throws IOException {
    host.hasNbd = random.nextBoolean();
    host.isLocal = random.nextBoolean();
    host.isEncrypted = random.nextInt(3) == 0;
    for (int round = 0; round < 8; round++) {
      for (int step = 0; step < 10; step++) {
        host.stepsUntilFault = random.nextInt(16);
        host.faultKills = random.nextBoolean();
        host.isReachable = random.nextInt(6) > 0;
        act(random, VOLUMES.get(random.nextInt(VOLUMES.size())));
      }
      host.stepsUntilFault = -1;
      host.isReachable = true;
      if (random.nextBoolean()) {
        restart();
      }
      tickFor(Duration.ofSeconds(5));
      host.sweepHolders();

      assertThat(host.mapped).hasSize(host.isEncrypted ? host.devices.size() : 0);
      assertThat(host.proxies).isSubsetOf(host.devices.keySet());
      assertThat(host.bridges).isSubsetOf(host.devices.keySet());
      if (!host.isLocal) {
        assertThat(host.proxies).as("the proxies of bridges").containsAll(host.bridges);
      }
      assertThat(host.holders).hasSameSizeAs(host.devices.keySet());
      assertThat(host.attacher.records(_ -> true)).hasSameSizeAs(host.holders);
      assertThat(host.devices.values())
          .as("devices whose I/O waits")
          .noneMatch(it -> host.hasNbd && !it.isConnected && !it.isAborted);
    }
    for (var id : VOLUMES) {
      host.unmount(id);
      host.attacher.detach(id);
    }
    assertThat(supervisor.tick()).isFalse();
    assertThat(host.attacher.root()).isEmptyDirectory();
  }

  private void act(Random random, String id) throws IOException {
    try {
      switch (random.nextInt(14)) {
        case 0, 1, 2 -> host.mount(id);
        case 3, 4 -> host.unmount(id);
        case 5 -> host.attacher.detach(id);
        case 6 -> host.attacher.abort(id);
        case 7, 8 -> {
          host.killProxy(host.attacher.directory(id));
          restart();
          supervisor.tick();
        }
        case 9 -> host.restartServer();
        case 10 -> addUnknownFields(id);
        case 11 -> host.bridge(host.attacher.directory(id)).kill();
        default -> supervisor.tick();
      }
    } catch (StorageException | SimulatedDevices.Killed _) {
      restart();
    }
  }

  private Path recordOf(String id) {
    return Path.of(host.attacher.directory(id) + ".json");
  }

  private void addUnknownFields(String id) throws IOException {
    if (Files.exists(recordOf(id))) {
      var text = Files.readString(recordOf(id));
      Files.writeString(
          recordOf(id), text.replace("{", "{\"new%d\":[1],".formatted(text.length())));
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "{", "null", "[]", "{\"id\": 1}", "directory"})
  void unreadableRecordAffectsOnlyItsOwnDeviceWhichCanBeReleased(String content)
      throws IOException {
    host.isLocal = true;
    host.mount("a");
    host.mount("b");
    Files.writeString(host.attacher.root().resolve("junk.unreleased"), content);
    Files.writeString(recordOf("a"), content);
    if (content.equals("directory")) {
      Files.delete(recordOf("a"));
      Files.createDirectory(recordOf("a"));
    }

    host.restartServer();
    tickFor(Duration.ofSeconds(5));
    host.mount("c");

    assertThat(host.find("b").orElseThrow().isConnected).isTrue();
    assertThat(host.find("a").orElseThrow().isAborted).isFalse();
    assertThatThrownBy(() -> host.mount("a"))
        .hasMessageContaining("%s is unreadable", recordOf("a"));

    host.attacher.abort(host.attacher.records(Attachment::isUnreadable).getFirst().id());
    assertThat(host.find("a").orElseThrow().isAborted).isTrue();
    VOLUMES.forEach(host::unmount);
    supervisor.tick();
    assertThat(host.attacher.root()).isEmptyDirectory();
  }

  /// An unmount discards the unwritten data of a device that has lost its proxy.
  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void unreadableRecordDoesNotMakeAHealthyDeviceLookLost(boolean hasNbd, boolean isLocal)
      throws IOException {
    host.hasNbd = hasNbd;
    host.isLocal = isLocal;
    host.mount("a");
    Files.writeString(recordOf("a"), "{");
    var attachment = host.attacher.records(Attachment::isUnreadable).getFirst();

    assertThat(host.attacher.hasLostProxy(attachment)).isFalse();
    host.killProxy(host.attacher.directory("a"));
    assertThat(host.attacher.hasLostProxy(attachment)).isEqualTo(!isLocal);
  }

  @Test
  void daemonConvertsAndServesAMountWithFlagFiles() throws IOException {
    var recorded = mountWithFlagFiles();

    host.restartServer();
    tickFor(Duration.ofSeconds(5));

    assertThat(host.find("a").orElseThrow().isConnected).isTrue();
    assertThat(host.proxies).isEmpty();
    assertThat(recordOf("a")).hasContent(recorded);
  }

  @Test
  void hostThatAlwaysHasAMountLeavesTheOldFormat() throws IOException {
    var recorded = mountWithFlagFiles();

    host.mount("b");

    assertThat(recordOf("a")).hasContent(recorded);
    assertThat(recordOf("b")).content().contains("\"direct\":true");
    assertThat(host.attacher.directory("b").toFile().list()).containsOnly("namespace");
  }

  /// Leaves the files that release 0.3.0 writes for a direct mount, and returns the current record.
  private String mountWithFlagFiles() throws IOException {
    host.isLocal = true;
    host.mount("a");
    var current = Files.readString(recordOf("a"));
    Files.writeString(
        recordOf("a"),
        """
        {"id":"a","name":"a","snapshot":null,"directory":null,"owner":null,"purpose":"mount",\
        "source":{"address":"nbd+unix:///a?socket=/nbd.sock","readOnly":false,"generation":null,\
        "claim":"%s","remote":null}}\
        """
            .formatted(host.holders.iterator().next()));
    Files.createFile(host.attacher.directory("a").resolve("direct"));
    Files.createFile(host.attacher.directory("a").resolve("watched"));
    return current;
  }

  @Test
  void exportThatWasOpenedByItsGenerationIsNotReconnected() throws IOException {
    host.mount("a");
    Files.writeString(
        recordOf("a"),
        """
        {"id":"a","name":"db","snapshot":null,"directory":"/pool","owner":"root","purpose":"mount",
         "source":{"address":"nbd+unix:///reconnect%2Fa?socket=/s","readOnly":false,
                   "generation":3,"claim":"7","remote":null}}
        """);

    host.killProxy(host.attacher.directory("a"));
    tickFor(Duration.ofSeconds(5));
    assertThat(host.proxies).isEmpty();
    assertThat(supervisor.faults()).anyMatch(it -> it.detail().contains("no server offers"));

    host.unmount("a");
    supervisor.tick();
    assertThat(host.attacher.root()).isEmptyDirectory();
  }

  @Test
  void hungCheckIsNotRepeatedAndDelaysNoOther() throws IOException {
    var started = new ArrayList<Runnable>();
    supervisor = new AttachmentSupervisor(host.attacher, host, started::add);
    host.mount("a");
    supervisor.tick();
    started.clear();
    tickFor(Duration.ofSeconds(10));
    assertThat(started).isEmpty();

    host.unmount("a");
    supervisor.tick();
    started.forEach(Runnable::run);

    assertThat(host.holders).isEmpty();
  }

  @Test
  void hungCheckIsNamedUntilItReturns() throws IOException {
    var started = new ArrayList<Runnable>();
    supervisor = new AttachmentSupervisor(host.attacher, host, started::add);
    host.isLocal = true;
    host.mount("a");
    tickFor(Duration.ofSeconds(10));
    assertThat(supervisor.faults()).isEmpty();

    tickFor(Duration.ofSeconds(20));
    assertThat(supervisor.faults())
        .allMatch(it -> it.detail().startsWith("no response"))
        .anyMatch(it -> it.subject().startsWith("the task to reconnect"))
        .anyMatch(it -> it.subject().startsWith("the task to thaw"));

    started.forEach(Runnable::run);
    assertThat(supervisor.faults()).noneMatch(it -> it.detail().startsWith("no response"));
  }

  @Test
  void attachmentOfAnotherNamespaceIsLeftToItsDaemon() throws IOException {
    host.mount("a");
    host.unmount("a");
    host.namespace = "other";

    assertThat(supervisor.tick()).isFalse();
    assertThat(host.proxies).hasSize(1);
  }

  @Test
  void growthIsFollowedOnce() throws IOException {
    host.mount("a");
    host.sizeBytes = 512;

    tickFor(Duration.ofSeconds(20));

    assertThat(host.calls).containsExactly("grow 512 false", "grow 512 true");
  }

  @Test
  void directAttachmentWaitsForItsServerButNotForADeletedVolume() throws IOException {
    host.isLocal = true;
    host.mount("a");
    var device = host.find("a").orElseThrow();
    supervisor.tick();

    host.isReachable = false;
    host.restartServer();
    tickFor(Duration.ofSeconds(20));
    host.isReachable = true;
    supervisor.tick();
    assertThat(device.isConnected && !device.isAborted).isTrue();

    host.isGranted = false;
    host.restartServer();
    supervisor.tick();
    assertThat(device.isAborted).isTrue();
  }

  @Test
  void directAttachmentGrowsFromTheBottomWithoutAProxy() throws IOException {
    host.isLocal = true;
    host.isEncrypted = true;
    host.mount("a");

    host.attacher.stack(host.attacher.records(_ -> true).getFirst()).grow(1024, 512);

    assertThat(host.calls).containsExactly("grow /dev/nbd0", "grow /dev/dm-0");
    assertThat(host.proxies).isEmpty();
  }

  @Test
  void loopDeviceOfALocalVolumeNeedsOnlyItsBridge() throws IOException {
    host.hasNbd = false;
    host.isLocal = true;
    host.mount("a");
    var stack = host.attacher.stack(host.attacher.records(_ -> true).getFirst());

    stack.grow(1024, 1024);
    assertThat(host.calls).containsExactly("grow the bridge", "grow /dev/loop0");
    assertThat(host.proxies).isEmpty();
    assertThat(stack.hasLostProxy()).isFalse();

    host.bridges.clear();
    assertThat(stack.hasLostProxy()).isTrue();
    assertThat(stack.resume()).isFalse();
  }

  @Test
  void revocationFailsTheIoButAnOutageDoesNot() throws IOException {
    host.mount("a");
    host.isReachable = false;
    tickFor(Duration.ofSeconds(20));
    assertThat(host.find("a").orElseThrow().isAborted).isFalse();

    host.isReachable = true;
    host.isGranted = false;
    tickFor(Duration.ofSeconds(20));

    assertThat(host.find("a").orElseThrow().isAborted).isTrue();
    assertThat(host.proxies).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void freezeEndsWithItsRequestOrItsServer(boolean isWithdrawn) throws IOException {
    host.mount("a");
    host.request = new HolderRequest(RequestState.FREEZE, "1");
    host.whenFrozen =
        () -> {
          host.calls.add("snapshot");
          host.request = isWithdrawn ? host.request.ask(RequestState.THAW, "1") : host.request;
          host.isReachable = isWithdrawn;
        };

    supervisor.tick();
    host.isReachable = true;
    host.request = host.request.ask(RequestState.THAW, "1");
    tickFor(Duration.ofSeconds(10));

    assertThat(host.calls).containsExactly("freeze", "snapshot", "thaw");
    assertThat(host.request.state())
        .as("only an unbroken freeze is confirmed")
        .isEqualTo(isWithdrawn ? RequestState.THAWED : RequestState.THAW);
  }

  @Test
  void impossibleFreezeIsDeclined() throws IOException {
    host.mount("a");
    host.canFreeze = false;
    host.request = new HolderRequest(RequestState.FREEZE, "1");

    supervisor.tick();

    assertThat(host.request).isEqualTo(HolderRequest.NONE);
  }

  private void restart() {
    supervisor = new AttachmentSupervisor(host.attacher, host, Runnable::run);
  }

  private void tickFor(Duration time) throws IOException {
    for (int i = 0; i < time.dividedBy(AttachmentSupervisor.INTERVAL); i++) {
      supervisor.tick();
    }
  }
}
