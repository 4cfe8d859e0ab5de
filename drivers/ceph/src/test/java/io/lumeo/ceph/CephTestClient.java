package io.lumeo.ceph;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.lumeo.block.StorageException;
import io.lumeo.commands.CommandRunner;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.problem.Problem;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.Volume;
import io.lumeo.storage.content.VolumeFileSystemInspector;
import io.lumeo.storage.health.RemedyAdvisor;
import io.lumeo.storage.plan.Change;
import io.lumeo.storage.plan.PlanOutcome;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/// Operates on a test cluster, both through the driver and directly as another Ceph user.
///
/// @param other runs the Ceph tools directly
record CephTestClient(StorageSystem system, CephClient other) {
  static final long MIB = 1 << 20;
  static final long SIZE = 12 * MIB;

  /// The driver and others on one host.
  static CephTestClient of(
      CommandRunner host, Map<String, String> options, Path state, InstantSource clock)
      throws StorageException {
    return new CephTestClient(
        CephDriver.openOnHost(host, "ceph", options, state, clock, VolumeFileSystemInspector.NONE),
        new CephClient(host, CephSettings.of("ceph", options)));
  }

  static SortedSet<String> tags(String... tags) {
    return new TreeSet<>(List.of(tags));
  }

  static Change.CreateSnapshot snapshotOf(String volume, String name) {
    return new Change.CreateSnapshot(volume, name, null, true, true, tags());
  }

  PlanOutcome apply(Change change) throws StorageException {
    return system.apply(system.plan(change), ProgressMonitor.none());
  }

  /// Applies a change and returns the uuid of the volume created from `source`.
  String createFrom(Change change, String source) throws StorageException {
    return apply(change).volumes().stream()
        .filter(uuid -> !uuid.equals(source))
        .findFirst()
        .orElseThrow();
  }

  String pool(String name) throws StorageException {
    return system.basicInventory().pool(name).orElseThrow().uuid();
  }

  String create(String pool, String name) throws StorageException {
    return createFrom(new Change.CreateVolume(pool, name, SIZE, tags()), pool);
  }

  String snapshot(String volume, String name) throws StorageException {
    return createFrom(snapshotOf(volume, name), volume);
  }

  Volume volume(String nameOrUuid) throws StorageException {
    return system
        .inventory()
        .volume(nameOrUuid)
        .orElseThrow(() -> new AssertionError("no " + nameOrUuid));
  }

  String rbd(String... arguments) throws StorageException {
    return other.expectSuccess(HostCommand.of(other.rbd(arguments)).withBinaryOutput());
  }

  /// The images and snapshots as `rbd` lists them.
  List<String> paths(String namespace) throws StorageException {
    var paths = new ArrayList<String>();
    for (var row : other.queryJson(other.rbd("ls", "--long", namespace)).elements()) {
      paths.add(
          row.at("image").text()
              + (row.at("snapshot").isPresent() ? "@" + row.at("snapshot").text() : ""));
    }
    return paths;
  }

  /// Fills a range with a value; 0 discards it.
  void write(String spec, long offset, int lengthBytes, int value) throws StorageException {
    var data = new byte[value == 0 ? 0 : lengthBytes];
    Arrays.fill(data, (byte) value);
    write(spec, offset, lengthBytes, data);
  }

  /// @param data empty to write zeroes
  void write(String spec, long offset, int lengthBytes, byte[] data) throws StorageException {
    var diff =
        ByteBuffer.allocate(32 + data.length)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put("rbd diff v1\n".getBytes(UTF_8));
    diff.put((byte) (data.length == 0 ? 'z' : 'w'))
        .putLong(offset)
        .putLong(lengthBytes)
        .put(data)
        .put((byte) 'e');
    other.expectSuccess(
        HostCommand.of(other.rbd("import-diff", "--no-progress", "-", spec))
            .withInput(diff.flip()));
  }

  /// Reads the full content with a different tool than the driver uses.
  ByteBuffer content(String spec) throws StorageException {
    return ByteBuffer.wrap(
        rbd("export", "--no-progress", spec, "-").getBytes(StandardCharsets.ISO_8859_1));
  }

  ByteBuffer contentOf(String uuid) throws StorageException {
    return content(String.valueOf(system.monitoring().details(uuid).get("rbd")));
  }

  List<Problem> problems() throws StorageException {
    return system
        .monitoring()
        .diagnose(inventory -> new RemedyAdvisor(inventory, system::preview, List.of()))
        .problems();
  }
}
