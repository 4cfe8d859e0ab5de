package io.lumeo.lvm.transfer;

import io.lumeo.commands.HostCommand;
import io.lumeo.common.ProgressMonitor;
import io.lumeo.lvm.HostCommandRunner;
import io.lumeo.lvm.inventory.LvmHostState;
import io.lumeo.lvm.report.LogicalVolumeRow;
import io.lumeo.storage.ReclaimableSnapshotSpace;
import io.lumeo.storage.StorageSystemException;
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

/// Measures the exclusive space of volumes and snapshots, by `thin_ls` and `thin_delta` on a
/// metadata snapshot.
public record SnapshotSpaceReader(
    HostCommandRunner host, MetadataSnapshotManager metadataSnapshots) {
  /// Short, as the metadata snapshot pins the pool's metadata blocks.
  private static final Duration DEADLINE = Duration.ofMinutes(1);

  private static final Duration DELTA_DEADLINE = Duration.ofSeconds(10);

  /// Maximum snapshot pairs compared; newer snapshots then count only their exclusive bytes.
  private static final int MAX_DELTAS = 32;

  private static final int DELTA_LIMIT_BYTES = 8 << 20;

  private static final Pattern SPACES = Pattern.compile("\\s+");

  /// Returns the space held by a pool's snapshots; empty if the pool has none or is inactive.
  ///
  /// @throws StorageSystemException.Refused if the pool has too little free metadata space
  public List<ReclaimableSnapshotSpace> read(LvmHostState state, String poolUuid)
      throws StorageSystemException {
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
      throws StorageSystemException {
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

  /// Returns the bytes that deleting each volume alone would free, by uuid. Each thin pool is read
  /// once; volumes of inactive pools are omitted.
  ///
  /// @throws StorageSystemException if the metadata cannot be read or the operation is cancelled
  public Map<String, Long> exclusiveBytes(
      LvmHostState state, Set<String> uuids, ProgressMonitor progress)
      throws StorageSystemException {
    var bytes = new HashMap<String, Long>();
    for (var group : state.report().groups()) {
      var wanted = group.volumes().stream().filter(row -> uuids.contains(row.uuid())).toList();
      wanted.stream()
          .filter(row -> !row.isThin())
          .forEach(row -> bytes.put(row.uuid(), row.sizeBytes()));
      var byPool =
          wanted.stream()
              .filter(LogicalVolumeRow::isThin)
              .collect(Collectors.groupingBy(LogicalVolumeRow::pool));
      for (var pool : group.volumes()) {
        var thin = byPool.get(pool.name());
        if (thin != null && pool.active()) {
          progress.report("count the blocks of " + pool.fullName(), bytes.size(), uuids.size());
          if (progress.isCancelled()) {
            throw new StorageSystemException.Cancelled(
                "the space calculation was stopped before it reached pool " + pool.fullName());
          }
          bytes.putAll(
              metadataSnapshots.withSnapshot(
                  state, pool, metadata -> exclusiveBytes(metadata, thin)));
        }
      }
    }
    return bytes;
  }

  private Map<String, Long> exclusiveBytes(String metadata, List<LogicalVolumeRow> thin)
      throws StorageSystemException {
    var unique = readExclusiveBytes(metadata);
    var bytes = new HashMap<String, Long>();
    for (var volume : thin) {
      var exclusive = unique.get(ThinDeltaReader.thinId(volume));
      if (exclusive != null) {
        bytes.put(volume.uuid(), exclusive);
      }
    }
    return bytes;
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
  private Map<Long, Long> readExclusiveBytes(String metadata) throws StorageSystemException {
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

  private long number(String field, String line) throws StorageSystemException {
    try {
      return Long.parseLong(field);
    } catch (NumberFormatException e) {
      throw new StorageSystemException.CommandFailed(
          "unexpected thin_ls output on %s: '%s'".formatted(host.host(), line), e);
    }
  }

  /// Returns the bytes that the first device maps and does not share with the second; empty if the
  /// comparison fails or times out.
  private Optional<Long> onlyInFirst(String metadata, long first, long second)
      throws StorageSystemException {
    var command =
        ThinDeltaReader.command(metadata, first, second)
            .withTimeout(DELTA_DEADLINE)
            .withOutputLimit(DELTA_LIMIT_BYTES);
    try {
      var result = host.run(command);
      return result.succeeded() && !result.truncated()
          ? Optional.of(ThinDeltaParser.parse(result.stdout()).bytes())
          : Optional.empty();
    } catch (StorageSystemException.TimedOut tooLong) {
      // The exclusive bytes remain as a lower bound.
      return Optional.empty();
    }
  }
}
