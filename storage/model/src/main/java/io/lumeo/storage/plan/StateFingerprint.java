package io.lumeo.storage.plan;

import io.lumeo.block.TrustedDirectory;
import io.lumeo.common.Sha256;
import io.lumeo.common.json.Json;
import io.lumeo.common.json.JsonRecordMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/// Distinguishes a state directory from its copies, whose content is the same. It survives a rename
/// and a reboot, but not `cp -a` or the cloning of a virtual machine.
///
/// @param machineId a hash of `/etc/machine-id`; empty if there is none
/// @param macAddresses the permanent addresses of the network cards; none in a container
public record StateFingerprint(
    String machineId, List<String> macAddresses, String path, long inode) {
  private static final String PERMANENT_ADDRESS = "0";
  private static final String MOVES = "moves.json";
  private static final int MAX_BYTES = 1 << 20;

  /// The fingerprints that a directory had before it was moved. A copy has another `current` one.
  public record Moves(List<StateFingerprint> earlier, StateFingerprint current) {}

  /// The fingerprint of a directory on this machine.
  public static StateFingerprint of(Path directory) throws IOException {
    var machineId = readIfAvailable(Path.of("/etc/machine-id"));
    return new StateFingerprint(
        machineId.isEmpty() ? "" : Sha256.hex(machineId),
        readMacAddresses(),
        directory.toRealPath().toString(),
        inodeOf(directory));
  }

  /// Whether this directory is not the one that had the recorded fingerprint. A property that one
  /// of them lacks does not count, since a sandbox may hide it.
  public boolean isCopyOf(StateFingerprint recorded) throws IOException {
    if (!differsFrom(recorded)) {
      return false;
    }
    for (var before : earlier()) {
      if (before.hasIdentityOf(recorded)) {
        return false;
      }
    }
    return true;
  }

  /// Makes a new copy of a state directory count as the directory itself, which must not be used
  /// again.
  public static void recordMove(Path from, Path to) throws IOException {
    var old = of(from);
    StateFileWriter.writePrivate(
        to.resolve(MOVES),
        Json.write(
            new Moves(Stream.concat(old.earlier().stream(), Stream.of(old)).toList(), of(to))));
  }

  private List<StateFingerprint> earlier() throws IOException {
    if (!Files.exists(Path.of(path, MOVES))) {
      return List.of();
    }
    try (var directory = TrustedDirectory.open(Path.of(path))) {
      var moves =
          JsonRecordMapper.fromStoredTree(
              Json.read(MOVES, directory.read(MOVES, MAX_BYTES)), Moves.class);
      return differsFrom(moves.current) ? List.of() : moves.earlier;
    }
  }

  private boolean differsFrom(StateFingerprint recorded) throws IOException {
    var original = Path.of(recorded.path);
    return !hasIdentityOf(recorded)
        // The clone of a whole file system has the same inode numbers.
        || (Files.exists(original)
            && inodeOf(original) == inode
            && !Files.isSameFile(original, Path.of(path)));
  }

  private boolean hasIdentityOf(StateFingerprint other) {
    return inode == other.inode && isOnMachineOf(other);
  }

  private boolean isOnMachineOf(StateFingerprint other) {
    return (machineId.isEmpty() || other.machineId.isEmpty() || machineId.equals(other.machineId))
        && (macAddresses.isEmpty()
            || other.macAddresses.isEmpty()
            || !Collections.disjoint(macAddresses, other.macAddresses));
  }

  private static long inodeOf(Path directory) throws IOException {
    return (Long) Files.getAttribute(directory, "unix:ino");
  }

  private static List<String> readMacAddresses() throws IOException {
    var interfaces = Path.of("/sys/class/net");
    try (var all = Files.isReadable(interfaces) ? Files.list(interfaces) : Stream.<Path>empty()) {
      return all.filter(one -> Files.exists(one.resolve("device")))
          .filter(one -> readIfAvailable(one.resolve("addr_assign_type")).equals(PERMANENT_ADDRESS))
          .map(one -> readIfAvailable(one.resolve("address")))
          .filter(address -> !address.isEmpty())
          .sorted()
          .toList();
    }
  }

  private static String readIfAvailable(Path file) {
    try {
      return Files.readString(file).strip();
    } catch (IOException _) {
      return ""; // the other properties decide
    }
  }
}
