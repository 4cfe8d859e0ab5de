package io.lumeo.lvm.transfer;

import io.lumeo.block.StorageException;
import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/// Measures the exclusive space of volumes and snapshots, by `thin_ls`, `thin_delta` and
/// `thin_dump` on a metadata snapshot.
public record SnapshotSpaceReader(
    HostCommandRunner host, MetadataSnapshotManager metadataSnapshots) {
  /// Short, as the metadata snapshot pins the pool's metadata blocks.
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private static final Duration DELTA_DEADLINE = Duration.ofSeconds(10);

  /// Maximum snapshot pairs compared; newer snapshots then count only their exclusive bytes.
  private static final int MAX_DELTAS = 32;

  private static final int DELTA_LIMIT_BYTES = 8 << 20;
  private static final int DUMP_LIMIT_BYTES = 32 << 20;

  private static final Pattern SPACES = Pattern.compile("\\s+");

  /// Returns the space held by a pool's snapshots; empty if the pool has none or is inactive.
  ///
  /// @throws StorageException.Refused if the pool has too little free metadata space
  public List<ReclaimableSnapshotSpace> read(LvmHostState state, String poolUuid)
      throws StorageException {
    for (var group : state.report().groups()) {
      for (var pool : group.volumes()) {
        if (pool.uuid().equals(poolUuid) && pool.isThinPool() && pool.active()) {
          var thin =
              group.volumes().stream()
                  .filter(volume -> volume.isThin() && volume.pool().equals(pool.name()))
                  .toList();
          if (thin.stream().anyMatch(SnapshotSpaceReader::hasKnownOrigin)) {
            return metadataSnapshots.withSnapshot(state, pool, metadata -> read(metadata, thin));
          }
        }
      }
    }
    return List.of();
  }

  private List<ReclaimableSnapshotSpace> read(String metadata, List<LogicalVolumeRow> thin)
      throws StorageException {
    var unique = readExclusiveBytes(metadata);
    var successors = successors(thin);
    var spaces = new ArrayList<ReclaimableSnapshotSpace>();
    var deltas = MAX_DELTAS;
    for (var snapshot : oldestFirst(thin)) {
      var id = ThinDeltaReader.thinId(snapshot);
      var exclusive = unique.get(id);
      var next = successors.get(snapshot.uuid());
      if (exclusive != null) {
        var ending = Optional.<Long>empty();
        if (next != null && deltas-- > 0) {
          ending = onlyInFirst(metadata, id, ThinDeltaReader.thinId(next));
          // After one timeout, skip the rest.
          deltas = ending.isPresent() ? deltas : 0;
        }
        spaces.add(
            new ReclaimableSnapshotSpace(
                snapshot.uuid(), exclusive, Math.max(exclusive, ending.orElse(0L))));
      }
    }
    return spaces;
  }

  /// Returns the bytes that deleting each set of volumes would free, by its key. Each thin pool is
  /// read once; sets with a volume in a pool that is inactive or too large are omitted.
  ///
  /// @param sets disjoint sets of uuids
  /// @throws StorageException if the metadata cannot be read or the operation is cancelled
  public Map<String, Long> freedBytes(
      LvmHostState state, Map<String, Set<String>> sets, ProgressMonitor progress)
      throws StorageException {
    var keys = new HashMap<String, String>();
    sets.forEach((key, uuids) -> uuids.forEach(uuid -> keys.put(uuid, key)));
    var unmeasured = new HashMap<>(keys);
    var bytes = new HashMap<String, Long>();
    for (var group : state.report().groups()) {
      for (var row : group.volumes()) {
        var key = keys.get(row.uuid());
        if (key != null && !row.isThin()) {
          bytes.merge(key, row.sizeBytes(), Long::sum);
          unmeasured.remove(row.uuid());
        }
      }
      var byPool =
          group.volumes().stream()
              .filter(LogicalVolumeRow::isThin)
              .collect(Collectors.groupingBy(LogicalVolumeRow::pool));
      for (var pool : group.volumes()) {
        var thin = byPool.getOrDefault(pool.name(), List.of());
        if (pool.active() && thin.stream().anyMatch(row -> keys.containsKey(row.uuid()))) {
          progress.report("count the blocks of " + pool.fullName(), bytes.size(), sets.size());
          if (progress.isCancelled()) {
            throw new StorageException.Cancelled(
                "the space calculation was stopped before it reached pool " + pool.fullName());
          }
          var freed =
              metadataSnapshots.withSnapshot(
                  state, pool, metadata -> freedInPool(metadata, thin, keys));
          freed.forEach((key, count) -> bytes.merge(key, count, Long::sum));
          thin.stream()
              .map(LogicalVolumeRow::uuid)
              .filter(uuid -> keys.containsKey(uuid) && freed.containsKey(keys.get(uuid)))
              .forEach(unmeasured::remove);
        }
      }
    }
    unmeasured.values().forEach(bytes::remove);
    return bytes;
  }

  /// `thin_ls` is much faster than a dump, but measures only single devices.
  private Map<String, Long> freedInPool(
      String metadata, List<LogicalVolumeRow> thin, Map<String, String> keys)
      throws StorageException {
    var keysById = new HashMap<Long, String>();
    for (var volume : thin) {
      var key = keys.get(volume.uuid());
      if (key != null) {
        keysById.put(ThinDeltaReader.thinId(volume), key);
      }
    }
    if (Set.copyOf(keysById.values()).size() < keysById.size()) {
      return countInDump(metadata, keysById);
    }
    var bytes = new HashMap<String, Long>();
    readExclusiveBytes(metadata)
        .forEach((id, exclusive) -> {
          var key = keysById.get(id);
          if (key != null) {
            bytes.put(key, exclusive);
          }
        });
    return bytes;
  }

  /// The output is captured, because the root helper does not stream.
  private Map<String, Long> countInDump(String metadata, Map<Long, String> keysById)
      throws StorageException {
    var dump =
        host.run(
            HostCommand.of("thin_dump", "--metadata-snap", metadata)
                .withTimeout(DEADLINE)
                .withOutputLimit(DUMP_LIMIT_BYTES));
    if (!dump.succeeded()) {
      throw new StorageException.CommandFailed(
          "thin_dump failed on %s: %s".formatted(host.host(), dump.errorLine()));
    }
    return ThinDumpSpaceCounter.count(dump.stdout(), keysById);
  }

  /// Whether it is a snapshot whose origin is known.
  private static boolean hasKnownOrigin(LogicalVolumeRow volume) {
    return volume.isThinSnapshot() && !volume.originUuid().isEmpty();
  }

  private static List<LogicalVolumeRow> oldestFirst(List<LogicalVolumeRow> thin) {
    return thin.stream()
        .filter(volume -> hasKnownOrigin(volume) && volume.createdAt() != null)
        .sorted(
            Comparator.comparing(LogicalVolumeRow::createdAt).thenComparing(LogicalVolumeRow::uuid))
        .toList();
  }

  /// Each snapshot's successor: the next snapshot of the same origin, or finally the origin.
  private static Map<String, LogicalVolumeRow> successors(List<LogicalVolumeRow> thin) {
    var next = new HashMap<String, LogicalVolumeRow>();
    thin.forEach(volume -> next.put(volume.uuid(), volume));
    var successors = new HashMap<String, LogicalVolumeRow>();
    for (var snapshot : oldestFirst(thin).reversed()) {
      var after = next.put(snapshot.originUuid(), snapshot);
      if (after != null) {
        successors.put(snapshot.uuid(), after);
      }
    }
    return successors;
  }

  /// Bytes that are mapped by one device alone, by thin id.
  private Map<Long, Long> readExclusiveBytes(String metadata) throws StorageException {
    var listed =
        host.expectSuccess(
            HostCommand.of("thin_ls", "-m", "--no-headers", "-o", "DEV,EXCLUSIVE_BYTES", metadata)
                .withTimeout(DEADLINE));
    var unique = new HashMap<Long, Long>();
    for (var line : listed.lines().toList()) {
      var fields = SPACES.split(line.strip(), -1);
      if (fields.length == 2) {
        unique.put(number(fields[0], line), number(fields[1], line));
      }
    }
    return unique;
  }

  private long number(String field, String line) throws StorageException {
    try {
      return Long.parseLong(field);
    } catch (NumberFormatException e) {
      throw new StorageException.CommandFailed(
          "unexpected thin_ls output on %s: '%s'".formatted(host.host(), line), e);
    }
  }

  /// Returns the bytes that the first device maps and does not share with the second; empty if the
  /// comparison fails or times out.
  private Optional<Long> onlyInFirst(String metadata, long first, long second)
      throws StorageException {
    var command =
        ThinDeltaReader.command(metadata, first, second)
            .withTimeout(DELTA_DEADLINE)
            .withOutputLimit(DELTA_LIMIT_BYTES);
    try {
      var result = host.run(command);
      return result.succeeded() && !result.truncated()
          ? Optional.of(ThinDeltaParser.parse(result.stdout()).bytes())
          : Optional.empty();
    } catch (StorageException.TimedOut tooLong) {
      // The exclusive bytes remain as a lower bound.
      return Optional.empty();
    }
  }
}
