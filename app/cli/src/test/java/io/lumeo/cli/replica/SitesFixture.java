package io.lumeo.cli.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.lumeo.cli.CliConsole;
import io.lumeo.cli.LumeoCommand;
import io.lumeo.cli.operations.CliCommandRegistry;
import io.lumeo.commands.CommandRunner;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.common.process.TimeSource;
import io.lumeo.configuration.settings.HostSettings;
import io.lumeo.service.StopSignal;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.environment.HostConnector;
import io.lumeo.service.environment.ProcessEnvironment;
import io.lumeo.service.environment.StorageSystemSelector;
import io.lumeo.service.local.LocalServiceContext;
import io.lumeo.service.remote.RemotePoolConnector;
import io.lumeo.service.replica.ReplicaServerService;
import io.lumeo.storage.Inventory;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import io.lumeo.storage.plan.Change;
import io.lumeo.testing.ScriptedCommandRunner;
import io.lumeo.thin.volume.PoolFiles;
import io.lumeo.thin.volume.ThinVolumeManager;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/// Machines with a pool each, which reach each other in this process. The SSH destination `nas` has
/// full access, and `SENDER@nas` has the restricted key of that sender. Waits take no time.
final class SitesFixture implements AutoCloseable {
  static final int MIB = 1 << 20;

  final InProcessLink.Traffic traffic = new InProcessLink.Traffic();

  /// The time that has been waited or skipped.
  final AtomicLong skippedNanos = new AtomicLong();

  private final Path root;
  private final Random random = new Random(1);
  private final Map<HostSettings.RemotePool, RemotePoolConnector> connectors =
      new ConcurrentHashMap<>();

  private final TimeSource time =
      new TimeSource() {
        @Override
        public Instant instant() {
          return Instant.now().plusNanos(skippedNanos.get());
        }

        @Override
        public long nanos() {
          return skippedNanos.get();
        }

        @Override
        public Wakeup newWakeup() {
          return new Wakeup() {
            @Override
            public void wake() {}

            @Override
            public void await(Duration atMost) {
              skippedNanos.addAndGet(atMost.toNanos());
            }
          };
        }
      };

  record Outcome(int exitCode, String text) {}

  SitesFixture(Path root) {
    this.root = root;
  }

  Instant now() {
    return time.instant();
  }

  Site site(String name) throws IOException {
    return new Site(name, Files.createDirectories(root.resolve(name)).resolve("pool"));
  }

  /// Ends all connections, as the end of a command's process does.
  @Override
  public void close() {
    connectors.values().forEach(RemotePoolConnector::close);
    connectors.clear();
  }

  /// One machine.
  final class Site {
    final String name;
    final Path pool;

    private Site(String name, Path pool) {
      this.name = name;
      this.pool = pool;
    }

    Site withPool() {
      ok("pool create --data-size 256M");
      return this;
    }

    /// Its pool as other machines name it.
    String address() {
      return name + ":" + pool;
    }

    /// Allows a sender, and returns the pool's address for its key.
    String allow(String sender, String options) throws IOException {
      var key = Files.writeString(pool.resolveSibling("key.pub"), "ssh-ed25519 AAAAC3Nz root@x\n");
      ok("replica allow %s %s %s".formatted(sender, key, options).strip());
      return sender + "@" + address();
    }

    String ok(String line) {
      var outcome = run(line.split(" ", -1));
      assertThat(outcome.exitCode()).as("%s: %s", line, outcome.text()).isZero();
      return outcome.text();
    }

    String fails(String line) {
      var outcome = run(line.split(" ", -1));
      assertThat(outcome.exitCode()).as("%s: %s", line, outcome.text()).isNotZero();
      return outcome.text();
    }

    Outcome run(String... typed) {
      var text = new StringWriter();
      var out = new PrintWriter(text);
      var console =
          new CliConsole(new BufferedReader(Reader.nullReader()), out, out, () -> false, "lumeo");
      var arguments = LumeoCommand.expandArguments(typed);
      var entries = CliCommandRegistry.entries(environment(), console, StopSignal.NEVER);
      try {
        int exitCode = LumeoCommand.commandLine(console, entries, arguments).execute(arguments);
        out.flush();
        return new Outcome(exitCode, text.toString());
      } finally {
        SitesFixture.this.close();
      }
    }

    LocalServiceContext context() {
      return new LocalServiceContext(
          environment(), StorageSystemSelector.of(pool, null), new UserInteraction() {});
    }

    Inventory inventory() throws IOException {
      return context().open("").host().system().inventory();
    }

    Volume find(String path) throws IOException {
      var handle = context().open("");
      return handle.resolverFactory().apply(inventory()).volumeOrSnapshot(path);
    }

    void tag(String volume, String tag) throws IOException {
      var system = context().open("").host().system();
      var change =
          new Change.SetTags(find(volume).uuid(), new TreeSet<>(List.of(tag)), new TreeSet<>());
      system.apply(system.plan(change), ProgressMonitor.none());
    }

    byte[] read(String path) throws IOException {
      var volume = find(path);
      var all = ByteBuffer.allocate(Math.toIntExact(volume.sizeBytes()));
      var whole = List.of(new VolumeRange(0, volume.sizeBytes()));
      try (var channel =
          context().open("").host().system().data().open(volume.uuid(), whole, false)) {
        while (all.hasRemaining()) {
          int length = Math.min(all.remaining(), VolumeRangeChannel.MAX_IO_BYTES);
          all.put(channel.read(all.position(), length));
        }
      }
      return all.array();
    }

    void write(String volume, long offset, byte[] bytes) throws IOException {
      try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
          var device = volumes.open(volume)) {
        device.write(offset, MemorySegment.ofArray(bytes));
        device.flush();
      }
    }

    void writeRandom(String volume, long offset, int lengthBytes) throws IOException {
      var bytes = new byte[lengthBytes];
      random.nextBytes(bytes);
      write(volume, offset, bytes);
    }

    void discard(String volume, long offset, long lengthBytes) throws IOException {
      try (var volumes = ThinVolumeManager.open(PoolFiles.in(pool), null);
          var device = volumes.open(volume)) {
        device.discard(offset, lengthBytes);
        device.flush();
      }
    }

    private ProcessEnvironment environment() {
      return new ProcessEnvironment(
          variable -> Optional.of(pool.toString()).filter(_ -> variable.equals("LUMEO_DIR")),
          pool.resolveSibling("lumeo.yaml"),
          pool.resolveSibling("state"),
          new Connections(),
          time,
          random);
    }
  }

  private final class Connections implements HostConnector {
    @Override
    public boolean hasLocalLvm() {
      return false;
    }

    @Override
    public CommandRunner local(boolean sudo) {
      return ScriptedCommandRunner.answering(_ -> ScriptedCommandRunner.failure(127, "not here"));
    }

    @Override
    public CommandRunner ssh(String destination, boolean sudo) {
      return local(sudo);
    }

    @Override
    public RemotePoolConnector pool(HostSettings.RemotePool location) {
      return connectors.computeIfAbsent(
          location,
          _ ->
              new RemotePoolConnector(
                  location,
                  () ->
                      new InProcessLink(
                          traffic, server(location.destination().replace("ssh://", ""))),
                  time));
    }

    private InProcessLink.Server server(String destination) throws IOException {
      int at = destination.indexOf('@');
      var sender = Optional.of(at).filter(it -> it > 0).map(it -> destination.substring(0, it));
      var service = new ReplicaServerService(site(destination.substring(at + 1)).context());
      return (in, out) -> service.serve(in, out, sender);
    }
  }
}
