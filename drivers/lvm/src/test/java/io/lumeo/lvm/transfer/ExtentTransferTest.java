package io.lumeo.lvm.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.lumeo.block.StorageException;
import io.lumeo.block.StorageException.CommandFailed;
import io.lumeo.block.StorageException.Refused;
import io.lumeo.block.StorageException.Unsupported;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.commands.HostCommandException;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.LvmDriverConfig;
import io.lumeo.lvm.LvmStorageSystem;
import io.lumeo.lvm.SimulatedHost;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.PaddedDigest;
import io.lumeo.storage.content.SnapshotDelta;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.naming.VolumeTags;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PoolLockManager;
import io.lumeo.testing.Slow;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Snapshots are read from a host, and copies written to one, in parts that the device mapper shows
/// as one device for a while.
class ExtentTransferTest {
  private static final Instant NOW = Instant.parse("2026-03-01T12:00:00Z");
  private static final int SECTOR = 512;
  private static final long BLOCK = 64 << 10;

  @TempDir Path directory;

  private final SimulatedHost host = new SimulatedHost();
  private final FakeDeviceMapper mapper = new FakeDeviceMapper();
  private SimulatedHost.LogicalVolume pool;
  private SimulatedHost.LogicalVolume monday;
  private LvmStorageSystem lvm;

  @BeforeEach
  void make() {
    pool = host.pool("pool", 200);
    host.thin("home", "pool", 2);
    monday = host.thin("monday", "pool", 2).of("home");
    monday.active = false;
    monday.skip = true;
    lvm = system();
  }

  private LvmStorageSystem system() {
    return new LvmStorageSystem(
        "here",
        mapper,
        directory,
        LvmDriverConfig.defaults(),
        () -> NOW,
        new Random(directory.hashCode()));
  }

  /// The simulated host with what its volumes hold, and the devices that are made of them.
  private final class FakeDeviceMapper implements CommandRunner {
    private final Map<String, byte[]> contents = new HashMap<>();
    private final Map<String, List<String>> tables = new HashMap<>();
    private boolean discards = true;
    private boolean isCut;
    String version = "0.9.0";
    private String delta = "";

    @Override
    public String host() {
      return host.host();
    }

    @Override
    public CommandResult run(HostCommand command)
        throws HostCommandException, InterruptedException {
      var a = command.arguments();
      return switch (a.getFirst()) {
        case "dmsetup" ->
            a.get(1).matches("create|remove|info") ? device(command) : host.run(command);
        case "dd" -> copy(command);
        case "sha256sum" ->
            ok(HexFormat.of().formatHex(checksum(device(a.getLast()))) + "  " + a.getLast());
        case "blkdiscard" -> {
          write(
              device(a.getLast()), 0, discards ? new byte[size(device(a.getLast()))] : new byte[0]);
          yield ok("");
        }
        case "cmp" -> {
          var bytes = read(device(a.get(3)), 0, Integer.parseInt(a.get(2).replace("--bytes=", "")));
          yield isZero(bytes) ? ok("") : new CommandResult(1, "", "", Duration.ZERO, false);
        }
        case "thin_delta" -> {
          if (a.contains("-V")) {
            yield ok(version);
          }
          hand(command, delta.getBytes(UTF_8));
          yield ok("");
        }
        default -> host.run(command);
      };
    }

    private static boolean isZero(byte[] bytes) {
      return Arrays.equals(bytes, new byte[bytes.length]);
    }

    private static CommandResult ok(String text) {
      return new CommandResult(0, text, "", Duration.ZERO, false);
    }

    private CommandResult device(HostCommand command) {
      var a = command.arguments();
      if (a.get(1).equals("create")) {
        tables.put(a.get(2), UTF_8.decode(command.input().duplicate()).toString().lines().toList());
        return ok("");
      }
      boolean isThere =
          a.get(1).equals("remove")
              ? tables.remove(a.getLast()) != null
              : tables.containsKey(a.getLast());
      return isThere ? ok("") : new CommandResult(1, "", "no such device", Duration.ZERO, false);
    }

    private List<String> device(String path) {
      return tables.get(path.replace("/dev/mapper/", ""));
    }

    private static int size(List<String> table) {
      var last = table.getLast().split(" ", -1);
      return (Integer.parseInt(last[0]) + Integer.parseInt(last[1])) * SECTOR;
    }

    private CommandResult copy(HostCommand command) {
      var options = new HashMap<String, String>();
      for (var word : command.arguments().subList(1, command.arguments().size())) {
        options.put(word.substring(0, word.indexOf('=')), word.substring(word.indexOf('=') + 1));
      }
      int count = Integer.parseInt(options.getOrDefault("count", "0"));
      if (!options.containsKey("of")) {
        int skip = Integer.parseInt(options.get("skip"));
        hand(command, read(device(options.get("if")), skip, isCut ? count / 2 : count));
        return ok("");
      }
      var bytes = options.containsKey("if") ? new byte[count] : taken(command);
      write(device(options.get("of")), Integer.parseInt(options.get("seek")), bytes);
      return ok("");
    }

    private static void hand(HostCommand command, byte[] bytes) {
      try {
        command.streams().sink().write(ByteBuffer.wrap(bytes));
      } catch (IOException readerClosed) {
        return;
      }
    }

    private static byte[] taken(HostCommand command) {
      try (var all = Channels.newInputStream(command.streams().source())) {
        return all.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /// A place on a volume, or none in the margins.
    private interface Piece {
      void at(byte[] content, int from, int position);
    }

    private void forEachSector(List<String> table, int begin, int length, Piece piece) {
      for (var line : table) {
        var argv = line.split(" ", -1);
        int first = Integer.parseInt(argv[0]) * SECTOR;
        int end = first + Integer.parseInt(argv[1]) * SECTOR;
        for (int at = Math.max(first, begin); at < Math.min(end, begin + length); at += SECTOR) {
          if (argv[2].equals("linear")) {
            var content = contents.computeIfAbsent(argv[3], _ -> new byte[8 << 20]);
            piece.at(content, Integer.parseInt(argv[4]) * SECTOR + at - first, at - begin);
          }
        }
      }
    }

    private byte[] read(List<String> table, int begin, int length) {
      var bytes = new byte[length];
      forEachSector(
          table,
          begin,
          length,
          (content, from, position) -> System.arraycopy(content, from, bytes, position, SECTOR));
      return bytes;
    }

    private void write(List<String> table, int begin, byte[] bytes) {
      forEachSector(
          table,
          begin,
          bytes.length,
          (content, to, position) -> System.arraycopy(bytes, position, content, to, SECTOR));
    }

    private byte[] checksum(List<String> table) {
      var checksum = new PaddedDigest();
      checksum.update(
          ByteBuffer.wrap(
              read(
                  table,
                  PaddedDigest.LEADING_PAD_BYTES,
                  size(table) - PaddedDigest.LEADING_PAD_BYTES - PaddedDigest.TRAILING_PAD_BYTES)));
      return checksum.finish();
    }
  }

  private static byte[] some(int length, int seed) {
    var bytes = new byte[length];
    new Random(seed).nextBytes(bytes);
    return bytes;
  }

  private static byte[] checksumOf(byte[]... pieces) {
    var checksum = new PaddedDigest();
    for (var piece : pieces) {
      checksum.update(ByteBuffer.wrap(piece));
    }
    return checksum.finish();
  }

  private String begin(String name, String base) throws StorageException {
    var change =
        new Change.BeginCopy(
            pool.uuid, name, 8 << 20, base, "far-" + name, "far-home", NOW, new TreeSet<>());
    return lvm.apply(lvm.plan(change), ProgressMonitor.none()).volumes().stream()
        .filter(uuid -> !uuid.equals(base))
        .findFirst()
        .orElseThrow();
  }

  private void complete(String uuid) throws StorageException {
    lvm.apply(lvm.plan(new Change.CompleteCopy(uuid)), ProgressMonitor.none());
  }

  private Volume volume(String uuid) throws StorageException {
    return lvm.basicInventory().volume(uuid).orElseThrow();
  }

  @Test
  void partsOfSectorsAreNotRounded() {
    for (var part : List.of(new VolumeRange(1, 512), new VolumeRange(512, 513))) {
      assertThatThrownBy(() -> ExtentMappingDevice.table("/dev/vg/lv", List.of(part)))
          .hasMessageContaining("sector-aligned");
    }
  }

  @Test
  void partsAreReadAsOneRunAndTheSnapshotIsAsInactiveAsBefore() throws StorageException {
    var content = some(8 << 20, 1);
    mapper.contents.put("/dev/vg/monday", content);
    var parts = List.of(new VolumeRange(BLOCK, BLOCK), new VolumeRange(5 * BLOCK, 2 * BLOCK));
    var expected = new byte[(int) (3 * BLOCK)];
    System.arraycopy(content, (int) BLOCK, expected, 0, (int) BLOCK);
    System.arraycopy(content, (int) (5 * BLOCK), expected, (int) BLOCK, (int) (2 * BLOCK));
    try (var open = lvm.data().open(monday.uuid, parts, false)) {
      assertThat(monday.active).isTrue();
      assertThat(open.sizeBytes()).isEqualTo(3 * BLOCK);
      assertThat(open.read(SECTOR, 1024).array())
          .isEqualTo(Arrays.copyOfRange(expected, SECTOR, SECTOR + 1024));
      assertThat(open.digest()).isEqualTo(checksumOf(expected));
      mapper.isCut = true;
      assertThatThrownBy(() -> open.read(0, (int) (3 * BLOCK)))
          .isInstanceOf(CommandFailed.class)
          .hasMessageContaining("98304 of 196608 bytes");
    }
    assertThat(monday.active).isFalse();
    assertThat(mapper.tables).isEmpty();
  }

  /// Else udev would take the run for the file system whose beginning it begins with.
  @Test
  void theMappingIsPaddedWithZeroes() {
    assertThat(
            ExtentMappingDevice.table(
                "/dev/vg/a",
                List.of(new VolumeRange(0, BLOCK), new VolumeRange(4 * BLOCK, 2 * BLOCK))))
        .isEqualTo(
            """
            0 8192 zero
            8192 128 linear /dev/vg/a 0
            8320 256 linear /dev/vg/a 512
            8576 2048 zero
            """);
  }

  @Test
  void aCopyIsWrittenCompletedAndTheBaseOfTheNext() throws StorageException {
    var first = begin("first", null);
    assertThat(VolumeTags.isIncompleteCopy(volume(first).tags())).isTrue();
    var bytes = some((int) (2 * BLOCK), 2);
    try (var open = lvm.data().open(first, List.of(new VolumeRange(2 * BLOCK, 2 * BLOCK)), true)) {
      open.write(0, ByteBuffer.wrap(bytes, 0, (int) BLOCK));
      open.write(BLOCK, ByteBuffer.wrap(bytes, (int) BLOCK, (int) BLOCK));
      assertThat(open.digest()).isEqualTo(checksumOf(bytes));
    }
    complete(first);
    var copy = volume(first);
    assertThat(copy.isSnapshot()).isTrue();
    assertThat(copy.readOnly()).isTrue();
    assertThat(copy.active()).isFalse();
    assertThat(copy.origin()).isEqualTo("far-home");
    assertThat(VolumeTags.copySourceIn(copy.tags())).contains("far-first");
    assertThat(VolumeTags.createdIn(copy.tags())).contains(NOW);
    assertThatThrownBy(() -> lvm.data().open(first, List.of(new VolumeRange(0, BLOCK)), true))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("cannot write to");
    assertThat(lvm.plan(new Change.CompleteCopy(first)).isEmpty()).isTrue();

    var second = begin("second", first);
    assertThat(VolumeTags.copyBaseIn(volume(second).tags())).contains("far-first");
    assertThat(volume(second).origin()).isEqualTo("far-home");
    assertThatThrownBy(() -> begin("third", second))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("incomplete copy");
    // An abandoned partial copy can be removed immediately.
    lvm.apply(lvm.plan(new Change.Purge(second)), ProgressMonitor.none());
    assertThat(host.find("second")).isEmpty();
  }

  @Test
  void discardedRangesReadAsZeroesInAnyDiscardMode() throws StorageException {
    var copy = begin("copy", null);
    var parts = List.of(new VolumeRange(BLOCK, 2 * BLOCK));
    for (boolean discards : List.of(true, false)) {
      mapper.discards = discards;
      var content = some(8 << 20, 3);
      mapper.contents.put("/dev/vg/copy", content.clone());
      try (var open = lvm.data().open(copy, parts, true)) {
        open.zero();
      }
      Arrays.fill(content, (int) BLOCK, (int) (3 * BLOCK), (byte) 0);
      assertThat(mapper.contents.get("/dev/vg/copy")).isEqualTo(content);
    }
  }

  /// The unwritten part of a new block would expose deleted data.
  @Test
  void aPoolThatDoesNotZeroNewBlocksTakesNoCopies() {
    pool.zeroes = false;
    assertThatThrownBy(() -> begin("copy", null))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("lvchange --zero y vg/pool");
  }

  /// A leftover device invisibly keeps the snapshot open.
  @Test
  void releasesLeftoversOfAKilledProcess() throws StorageException {
    var left = lvm.data().open(monday.uuid, List.of(new VolumeRange(0, BLOCK)), false);
    assertThat(mapper.tables).hasSize(1);
    assertThat(system().recovery().unfinishedPlans(system().basicInventory())).isEmpty();
    assertThat(mapper.tables).as("somebody reads it").hasSize(1);
    left.close();
    mapper.tables.put("lumeo-parts-left", List.of("0 8192 zero"));
    monday.active = true;
    new MappingDeviceTracker(
            new HostCommandRunner(mapper),
            directory.resolve("open-parts/here"),
            new PoolLockManager(directory.resolve("locks/here")),
            (_, _) -> {})
        .writeMarker(
            "lumeo-parts-left",
            Optional.of(
                new MappingDeviceTracker.InactiveVolume(SimulatedHost.GROUP_UUID, monday.uuid)));
    assertThat(system().recovery().unfinishedPlans(system().basicInventory())).isEmpty();
    assertThat(mapper.tables).isEmpty();
    assertThat(monday.active).isFalse();
  }

  @Test
  void readsChangesFromThinDelta() throws StorageException {
    var tuesday = host.thin("tuesday", "pool", 2).of("home");
    mapper.delta =
        """
        <superblock uuid="" time="2" transaction="3" data_block_size="128" nr_data_blocks="1000">
          <diff left="3" right="2">
            <same begin="0" length="5"/>
            <left_only begin="5" length="1"/>
            <different begin="6" length="2"/>
            <right_only begin="10" length="1"/>
            <same begin="80" length="10"/>
            <same begin="90" length="37"/>
            <different begin="127" length="9"/>
          </diff>
        </superblock>
        """;
    assertThat(lvm.data().delta(tuesday.uuid, monday.uuid))
        .isEqualTo(
            new SnapshotDelta(
                List.of(new VolumeRange(5 * BLOCK, 3 * BLOCK), new VolumeRange(127 * BLOCK, BLOCK)),
                List.of(new VolumeRange(10 * BLOCK, BLOCK))));
    assertThat(lvm.data().delta(tuesday.uuid, monday.uuid, 8 * BLOCK, 1))
        .as("one page")
        .isEqualTo(new SnapshotDelta(List.of(), List.of(new VolumeRange(10 * BLOCK, BLOCK))));
    assertThat(lvm.data().delta(tuesday.uuid, null).written())
        .as("all that it has")
        .startsWith(new VolumeRange(0, 8 * BLOCK));
    // Data from before a shrink reappears, and was not in the base.
    monday.extents = 1;
    assertThat(lvm.data().delta(tuesday.uuid, monday.uuid).written())
        .as("what lies behind the end of the base")
        .isEqualTo(
            List.of(
                new VolumeRange(5 * BLOCK, 3 * BLOCK), new VolumeRange(80 * BLOCK, 48 * BLOCK)));
    mapper.delta = "thin_delta: unknown option";
    assertThatThrownBy(() -> lvm.data().delta(tuesday.uuid, monday.uuid))
        .isInstanceOf(CommandFailed.class)
        .hasMessageContaining("thin-provisioning-tools");

    mapper.version = "thin_delta 1.0.4";
    assertThatThrownBy(() -> lvm.data().delta(tuesday.uuid, monday.uuid))
        .isInstanceOf(StorageException.Unsupported.class)
        .hasMessageContaining("install 1.0.6");
  }

  /// A database's daily changes can be millions of runs.
  @Test
  @Slow
  void coalescesAFragmentedDelta() throws StorageException {
    long runs = ThinDeltaParser.MAX_EXTENTS + 9L;
    var answer = new ThinDeltaParser(Long.MAX_VALUE);
    answer.write(UTF_8.encode("<superblock data_block_size=\"128\">"));
    for (long i = 0; i < runs; i++) {
      answer.write(
          UTF_8.encode("<different begin=\"" + (i < 4 ? 2 * i : 4 * i) + "\" length=\"1\"/>\n"));
      answer.write(UTF_8.encode("<right_only begin=\"" + (4 * i + 2) + "\" length=\"1\"/>"));
    }
    answer.write(UTF_8.encode("</superblock>"));
    var delta = answer.delta();
    assertThat(delta.written()).hasSizeLessThan(ThinDeltaParser.MAX_EXTENTS);
    assertThat(delta.written().getFirst().offset()).isZero();
    assertThat(delta.written().getLast().end()).isEqualTo((4 * runs - 3) * BLOCK);
    assertThat(delta.emptied()).as("nothing else is emptied").hasSize((int) runs);
  }

  @Test
  void rejectsThickVolumes() {
    host.thick("root", 2);
    var classic = host.classic("root-snap", "root", 2);
    assertThatThrownBy(() -> lvm.data().delta(classic.uuid, null))
        .isInstanceOf(Unsupported.class)
        .hasMessageContaining("is not thin");
    var outside = host.thin("outside", "pool", 2).of("root");
    assertThatThrownBy(() -> lvm.data().delta(outside.uuid, null))
        .isInstanceOf(Unsupported.class)
        .hasMessageContaining("external origin");
    host.thin("later", "pool", 2).of("outside");
    assertThatThrownBy(() -> lvm.data().delta(host.find("later").orElseThrow().uuid, null))
        .as("the snapshot of such a volume shows it too")
        .isInstanceOf(Unsupported.class)
        .hasMessageContaining("external origin vg/root");
    var other = host.pool("other", 10);
    var there = host.thin("there", other.name, 2);
    assertThatThrownBy(() -> lvm.data().delta(there.uuid, monday.uuid))
        .isInstanceOf(Refused.class)
        .hasMessageContaining("in different pools");
  }
}
