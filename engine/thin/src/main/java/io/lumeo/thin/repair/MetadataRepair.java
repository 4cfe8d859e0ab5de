package io.lumeo.thin.repair;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.StorageException;
import io.lumeo.persistentdata.BTreeLoader;
import io.lumeo.persistentdata.TransactionManager;
import io.lumeo.problem.RemedyAction;
import io.lumeo.thin.ClosingNote;
import io.lumeo.thin.DataHoles;
import io.lumeo.thin.DeviceDetails;
import io.lumeo.thin.Pool;
import io.lumeo.thin.Progress;
import io.lumeo.thin.ThinId;
import io.lumeo.thin.metadata.DataBlocks;
import io.lumeo.thin.metadata.Mapping;
import io.lumeo.thin.metadata.PoolMetadata;
import io.lumeo.thin.metadata.Superblock;
import io.lumeo.thin.repair.MappingNode.Place;
import io.lumeo.thin.repair.RecoveryReport.Candidate;
import io.lumeo.thin.volume.Catalog;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Repairs a pool by copying every readable mapping from damaged metadata to new metadata. Shared
/// leaves stay shared. It does not read the old space maps, and drops any metadata snapshot.
final class MetadataRepair {
  private static final int CANDIDATES_SHOWN = 10;

  private final BlockDevice source;
  private final BlockDevice data;
  private final Catalog catalog;
  private final Progress progress;
  private final DeviceTrees trees;
  private final MappingReader reader;
  private final MemorySegment firstBlock = MemorySegment.ofArray(new byte[Superblock.BLOCK_BYTES]);
  private final @Nullable Superblock superblock;
  private final long dataBlockBytes;
  private final long dataBlocks;
  private final Losses losses;

  private final Map<ThinId, Long> roots = new TreeMap<>();
  private final Map<ThinId, DeviceDetails> recorded = new TreeMap<>();
  private List<Candidate> candidates = List.of();
  private int candidateCount;

  /// The new leaf for each old leaf that was copied completely.
  private final BTreeLoader.@Nullable Node[] copies;

  private int latestTime;
  private long copied;
  private long toCopy;

  /// @param data used only for its size and its holes
  /// @param givenBlockBytes the data block size that the user specified, or 0
  MetadataRepair(
      BlockDevice source,
      Catalog catalog,
      BlockDevice data,
      long givenBlockBytes,
      Progress progress)
      throws IOException {
    long blocks = PoolMetadata.usableBlocks(source);
    if (blocks == 0) {
      throw nothingLeft();
    }
    this.source = source;
    this.data = data;
    this.catalog = catalog;
    this.progress = progress;
    this.trees = new DeviceTrees(source, blocks);
    this.reader = new MappingReader(source, blocks);
    this.copies = new BTreeLoader.Node[(int) blocks];
    this.superblock = readSuperblock(source, firstBlock);
    this.dataBlockBytes =
        blockBytes(
            superblock == null
                ? catalog.dataBlockBytes()
                : (long) superblock.dataBlockSectors() * BlockDevice.SECTOR_BYTES,
            givenBlockBytes);
    long room = data.sizeBytes() / dataBlockBytes;
    long claimed = superblock == null ? 0 : superblock.dataMap().blockCount();
    this.dataBlocks = claimed > 0 && claimed < room ? claimed : room;
    this.losses = new Losses(catalog, dataBlockBytes);
  }

  private static @Nullable Superblock readSuperblock(BlockDevice source, MemorySegment block)
      throws StorageException.Unsupported {
    try {
      source.read(0, block);
      return Superblock.read(block, 0, true);
    } catch (StorageException.Unsupported e) {
      throw e;
    } catch (IOException _) {
      return null; // that is the damage to be repaired
    }
  }

  /// Determines the data block size. It is never guessed: a wrong size would yield consistent
  /// metadata but garble every volume.
  private static long blockBytes(long known, long given) throws StorageException {
    if (known == 0 && given == 0) {
      throw new StorageException.InvalidArgument(
          "the data block size is unknown because the superblock is lost; pass the size"
              + " that the pool was created with as --block-size (64K by default)");
    }
    if (known != 0 && given != 0 && known != given) {
      throw new StorageException.InvalidArgument(
          "the pool's data block size is %d bytes, not %d; omit --block-size"
              .formatted(known, given));
    }
    return Math.max(known, given);
  }

  long dataBlockBytes() {
    return dataBlockBytes;
  }

  /// Returns the original size of the metadata, even if it has been truncated.
  long metadataBytes() {
    long blocks = superblock == null ? 0 : superblock.metadataMap().blockCount();
    return Math.max(
        source.sizeBytes(),
        blocks > TransactionManager.MAX_BLOCKS ? 0 : blocks * Superblock.BLOCK_BYTES);
  }

  /// Finds the devices through the superblock where possible, and the rest by a root search.
  /// Returns the best candidates if a search ran.
  ///
  /// @param chosenRoot the candidate to use for all devices, or 0 for the best
  List<Candidate> findDevices(long chosenRoot) throws IOException {
    if (superblock == null) {
      search(chosenRoot, null);
      return candidates;
    }
    var lastRoots = trees.roots(superblock.mappingRoot());
    var lastDetails = trees.details(superblock.detailsRoot());
    if (chosenRoot != 0 || !lastRoots.isWhole()) {
      search(chosenRoot, lastDetails.isWhole() ? lastDetails.devices() : null);
    }
    if (chosenRoot == 0) {
      if (lastDetails.isWhole()) {
        roots.keySet().removeIf(id -> wasDeleted(recorded.get(id), lastDetails.devices().get(id)));
        recorded.clear();
      }
      roots.putAll(lastRoots.devices());
      recorded.putAll(lastDetails.devices());
    }
    return candidates;
  }

  /// How many roots [#findDevices] found.
  int candidateCount() {
    return candidateCount;
  }

  /// A deleted device's id may have been reused, and the new device must not inherit its mappings.
  private static boolean wasDeleted(@Nullable DeviceDetails then, @Nullable DeviceDetails last) {
    return last == null
        || (then != null
            && (then.creationTime() != last.creationTime()
                || then.transactionId() != last.transactionId()));
  }

  private void search(long chosenRoot, @Nullable Map<ThinId, DeviceDetails> lastDetails)
      throws IOException {
    var named =
        catalog.entries().stream().map(entry -> entry.volume().id()).collect(Collectors.toSet());
    var evidence =
        new RootSearch.Evidence(
            Superblock.uncheckedMappingRoot(firstBlock),
            validNote(),
            lastDetails,
            named,
            catalog::countsAsDeleted);
    var ranked =
        new RootSearch(source, new DataHoles(data, dataBlockBytes), progress).run(evidence);
    if (ranked.isEmpty()) {
      throw nothingLeft();
    }
    var taken =
        ranked.stream()
            .filter(found -> chosenRoot == 0 || found.candidate().block() == chosenRoot)
            .findFirst()
            .orElseThrow(() ->
                new StorageException.InvalidArgument(
                    "metadata block %d is not a root candidate; the best is %d"
                        .formatted(chosenRoot, ranked.getFirst().candidate().block())));
    candidateCount = ranked.size();
    candidates =
        Stream.concat(Stream.of(taken), ranked.stream())
            .distinct()
            .limit(CANDIDATES_SHOWN)
            .map(RootSearch.Found::candidate)
            .toList();
    roots.putAll(trees.roots(taken.candidate().block()).devices());
    if (taken.detailsRoot() != 0) {
      recorded.putAll(trees.details(taken.detailsRoot()).devices());
    }
  }

  /// A readable superblock takes precedence over the shutdown record.
  private @Nullable ClosingNote validNote() {
    var note = catalog.note();
    return superblock == null && note != null && note.matches(source) ? note : null;
  }

  private static StorageException nothingLeft() {
    return new StorageException.Damaged(
        "cannot repair the metadata: no list of thin devices was found",
        RemedyAction.RESTORE_POOL.of().withInstruction("restore it from a dump with '{command}'"));
  }

  /// Writes the devices that were found, and returns their losses.
  Losses writeTo(BlockDevice target) throws IOException {
    var builder = new MetadataBuilder(target, DataBlocks.sectorsOf(dataBlockBytes), dataBlocks);
    toCopy = recorded.values().stream().mapToLong(DeviceDetails::mappedBlocks).sum();
    var devices = new TreeMap<ThinId, DeviceDetails>();
    for (var root : roots.entrySet()) {
      var id = root.getKey();
      var leaves = builder.leaves();
      new DeviceCopy(id, builder, leaves).copy(root.getValue(), Place.ROOT, null);
      devices.put(id, details(id, builder.addDevice(id, leaves)));
    }
    recorded.keySet().stream().filter(id -> !roots.containsKey(id)).forEach(losses::gone);
    losses.goneExcept(devices);
    finish(builder, devices.values());
    return losses;
  }

  /// Rebuilds lost details from the catalog, so that the device keeps its name.
  private DeviceDetails details(ThinId id, long mapped) {
    var old = recorded.get(id);
    if (old != null) {
      if (old.mappedBlocks() != mapped) {
        losses.miscounted(id);
      }
      if (isTime(old.creationTime()) && isTime(old.snapshotTime())) {
        return new DeviceDetails(
            id, mapped, old.transactionId(), old.creationTime(), old.snapshotTime());
      }
    }
    var entry = catalog.entry(id);
    return entry == null
        ? new DeviceDetails(id, mapped, 0, 0, 0)
        : new DeviceDetails(id, mapped, entry.transactionId(), entry.creationTime(), 0);
  }

  private static boolean isTime(int time) {
    return time >= 0 && time <= Mapping.MAX_TIME;
  }

  /// Marks all devices as just snapshotted and commits. A mapping no older than its device's last
  /// snapshot is written in place, which would be unsafe if damage assigned the block to two
  /// devices.
  private void finish(MetadataBuilder builder, Collection<DeviceDetails> devices)
      throws IOException {
    long transactionId = 0;
    for (var device : devices) {
      latestTime = Math.max(latestTime, Math.max(device.creationTime(), device.snapshotTime()));
      transactionId = Math.max(transactionId, device.transactionId());
    }
    if (superblock != null) {
      transactionId = superblock.transactionId();
      latestTime = Math.max(latestTime, superblock.snapshotTime());
    }
    int now = Math.min(latestTime + 1, Mapping.MAX_TIME);
    builder.finish(devices.stream().map(old -> snapshotted(old, now)).toList(), now, transactionId);
  }

  /// Keeps the old snapshot time if it is still needed to resolve an interrupted rollback.
  private DeviceDetails snapshotted(DeviceDetails old, int now) {
    boolean undecided =
        catalog.rollbacks().stream().anyMatch(each -> each.entry().volume().id().equals(old.id()));
    return undecided && old.equals(recorded.get(old.id()))
        ? old
        : new DeviceDetails(
            old.id(), old.mappedBlocks(), old.transactionId(), old.creationTime(), now);
  }

  private BTreeLoader.@Nullable Node copyOf(long block) {
    return block > 0 && block < copies.length ? copies[(int) block] : null;
  }

  /// Copies the mappings of one device.
  private final class DeviceCopy {
    private final ThinId id;
    private final MetadataBuilder builder;
    private final BTreeLoader.Level leaves;

    DeviceCopy(ThinId id, MetadataBuilder builder, BTreeLoader.Level leaves) {
      this.id = id;
      this.builder = builder;
      this.leaves = leaves;
    }

    void copy(long block, Place place, @Nullable MappingNode readAhead) throws IOException {
      Pool.stopIfAsked(progress, copied, Math.max(copied, toCopy), "repairing the metadata");
      var known = copyOf(block);
      if (known != null && place.holds(known.firstKey(), known.lastKey())) {
        add(known);
        return;
      }
      MappingNode node;
      try {
        node = reader.read(block, place, readAhead);
      } catch (IOException _) {
        losses.unmapped(id, place.begin(), place.end()); // checking the old file shows why
        return;
      }
      if (node.isLeaf) {
        copyLeaf(node);
        return;
      }
      var children = reader.children(node, child -> copyOf(child) == null);
      for (int i = 0; i < children.length; i++) {
        copy(node.values[i], place.child(node, i), children[i]);
      }
    }

    /// Copies a leaf, omitting mappings to nonexistent data blocks.
    private void copyLeaf(MappingNode old) throws IOException {
      var entries = builder.leaves();
      for (int i = 0; i < old.keys.length; i++) {
        long valid = Math.clamp(dataBlocks - Mapping.dataBlock(old.values[i]), 0, old.lengths[i]);
        if (valid > 0) {
          builder.map(entries, old.keys[i], old.values[i], valid);
          latestTime = Math.max(latestTime, Mapping.time(old.values[i]));
        }
        if (valid < old.lengths[i]) {
          losses.unmapped(id, old.keys[i] + valid, old.keys[i] + old.lengths[i]);
        }
      }
      for (var leaf : entries.finish()) {
        add(leaf);
        if (leaf.entryCount() == old.entryCount) {
          copies[(int) old.block] = leaf;
        }
      }
    }

    private void add(BTreeLoader.Node leaf) throws IOException {
      leaves.add(leaf);
      copied += leaf.entryCount();
    }
  }
}
