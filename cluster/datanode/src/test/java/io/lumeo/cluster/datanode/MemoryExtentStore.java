package io.lumeo.cluster.datanode;

import io.lumeo.block.StorageException;
import io.lumeo.cluster.protocol.ExtentGeometry;
import io.lumeo.cluster.store.ExtentStore;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// An [ExtentStore] in memory that does the worst that its contract allows: it loses and tears what
/// was not flushed, rots, fills up and fails. Only pages that were written take memory.
/// Thread-safe.
public final class MemoryExtentStore implements ExtentStore {
  /// Stands for a page whose checksum does not match.
  private static final byte[] DAMAGED = new byte[0];

  private final ExtentGeometry geometry;
  private final int pageBytes;
  private final TreeMap<Long, Extent> extents = new TreeMap<>();
  private final TreeMap<Long, Extent> durable = new TreeMap<>();
  private final List<Change> unflushed = new ArrayList<>();
  private final List<Long> writeLengths = new ArrayList<>();
  private final long firstCapacityBytes;
  private long capacityBytes;
  private long usedBlocks;
  private long createdCount;
  private long flushCount;
  private long changesUntilPowerCut = Long.MAX_VALUE;
  private boolean nextFlushFails;
  private boolean fileSystemFull;
  private boolean failed;
  private boolean cached;
  private boolean recordsWrites;

  /// A place on the disk. A write makes a new one, so only rot changes its pages.
  private static final class Block {
    final byte[][] pages;
    int references;

    Block(byte[][] pages) {
      this.pages = pages;
    }
  }

  private static final class Extent {
    /// Tells an extent from an earlier one of the same pid.
    final long number;

    final TreeMap<Integer, Block> blocks;
    byte[] header;

    Extent(long number, Map<Integer, Block> blocks, byte[] header) {
      this.number = number;
      this.blocks = new TreeMap<>(blocks);
      this.header = header.clone();
    }

    Extent copy() {
      return new Extent(number, blocks, header);
    }
  }

  /// An unflushed change.
  private interface Change {
    /// Puts it on the disk: whole, or torn by `tear`.
    void persist(@Nullable RandomGenerator tear);
  }

  /// A change that survives only with all earlier ones.
  private interface HeaderChange extends Change {}

  public MemoryExtentStore(ExtentGeometry geometry, long capacityBytes) {
    this.geometry = geometry;
    this.pageBytes = Math.min(4096, geometry.blockBytes());
    this.firstCapacityBytes = capacityBytes;
    this.capacityBytes = capacityBytes;
  }

  // Faults

  /// Cuts the power and brings it back: each unflushed change survives, is lost, or is torn.
  public synchronized void crash(RandomGenerator random) {
    double survival = random.nextInt(5) / 4.0;
    boolean allSurvived = true;
    for (var change : unflushed) {
      boolean survives = random.nextDouble() < survival;
      boolean torn = survives && random.nextInt(4) == 0;
      if (survives && (allSurvived || !(change instanceof HeaderChange))) {
        change.persist(torn ? random : null);
      }
      allSurvived &= survives && !torn;
    }
    unflushed.clear();
    extents.values().forEach(extent -> extent.blocks.values().forEach(this::release));
    extents.clear();
    durable.forEach((pid, extent) -> extents.put(pid, extent.copy()));
    extents.values().forEach(extent -> extent.blocks.values().forEach(this::hold));
    changesUntilPowerCut = Long.MAX_VALUE;
    nextFlushFails = false;
  }

  /// Lets so many more changes and flushes succeed; then all calls fail until [#crash].
  public synchronized void cutPowerAfter(long changes) {
    changesUntilPowerCut = changes;
  }

  public synchronized boolean isPowerCut() {
    return changesUntilPowerCut < 0;
  }

  /// Damages the first page of a block, for all extents that share it. False for a hole.
  public synchronized boolean flip(long pid, int block) {
    var extent = extents.get(pid);
    var found = extent == null ? null : extent.blocks.get(block);
    if (found != null) {
      found.pages[0] = DAMAGED;
    }
    return found != null;
  }

  /// Whether the disk works and has this extent.
  public synchronized boolean holds(long pid) {
    return !failed && !isPowerCut() && extents.containsKey(pid);
  }

  /// The value of a byte after a worst-case crash; empty if the extent is then missing or the byte
  /// is damaged.
  public synchronized OptionalInt durableByte(long pid, long offset) {
    var extent = durable.get(pid);
    var block = extent == null ? null : extent.blocks.get((int) (offset / geometry.blockBytes()));
    var page =
        block == null ? null : block.pages[(int) (offset % geometry.blockBytes()) / pageBytes];
    return extent == null || isDamaged(page)
        ? OptionalInt.empty()
        : OptionalInt.of(page == null ? 0 : page[(int) (offset % pageBytes)]);
  }

  /// The blocks of an extent that cannot be read; none if it is not here.
  public synchronized BitSet damagedBlocks(long pid) {
    var damaged = new BitSet();
    var extent = extents.get(pid);
    if (extent != null) {
      extent.blocks.forEach((index, block) -> damaged.set(index, isDamaged(block.pages[0])));
    }
    return damaged;
  }

  public synchronized void setCapacity(long bytes) {
    capacityBytes = bytes;
  }

  /// Undoes [#setCapacity] and [#fill].
  public synchronized void resetCapacity() {
    capacityBytes = firstCapacityBytes;
  }

  /// Leaves no block free.
  public synchronized void fill() {
    capacityBytes = usedBytes();
  }

  /// All calls fail from now on, also after a crash.
  public synchronized void fail() {
    failed = true;
  }

  /// The next flush fails and, as Linux does, forgets what it should have written: the changes can
  /// still be read, but later flushes succeed without them.
  public synchronized void failNextFlush() {
    nextFlushFails = true;
  }

  /// From now on flushes fail as those of a store whose log has no reserved space.
  public synchronized void fillFileSystem() {
    fileSystemFull = true;
  }

  public synchronized long flushCount() {
    return flushCount;
  }

  /// Returns a list that gets the length of each later write.
  public synchronized List<Long> recordWriteLengths() {
    recordsWrites = true;
    return writeLengths;
  }

  // The store

  @Override
  public synchronized Map<Long, byte[]> headers() throws IOException {
    checkWorks();
    var headers = new TreeMap<Long, byte[]>();
    extents.forEach((pid, extent) -> headers.put(pid, extent.header.clone()));
    return headers;
  }

  @Override
  public synchronized void create(long pid, long parent, byte[] header) throws IOException {
    beginChange();
    if (extents.containsKey(pid) || header.length > MAX_HEADER_BYTES) {
      throw new AssertionError("extent %d exists, or its header is too long".formatted(pid));
    }
    var made = new Extent(++createdCount, parent == 0 ? Map.of() : find(parent).blocks, header);
    made.blocks.values().forEach(this::hold);
    extents.put(pid, made);
    var asMade = made.copy();
    unflushed.add(_ -> durable.put(pid, asMade));
  }

  @Override
  public synchronized void setHeader(long pid, byte[] header) throws IOException {
    beginChange();
    var extent = find(pid);
    var copy = header.clone();
    extent.header = copy;
    HeaderChange change =
        _ -> {
          var stored = stored(pid, extent);
          if (stored != null) {
            stored.header = copy;
          }
        };
    unflushed.add(change);
  }

  @Override
  public synchronized void delete(long pid) throws IOException {
    beginChange();
    find(pid).blocks.values().forEach(this::release);
    extents.remove(pid);
    unflushed.add(_ -> durable.remove(pid));
  }

  @Override
  public synchronized void read(long pid, long offset, MemorySegment target) throws IOException {
    var extent = find(pid);
    checkRange(offset, target.byteSize());
    for (long done = 0; done < target.byteSize(); ) {
      int within = (int) ((offset + done) % pageBytes);
      long length = Math.min(pageBytes - within, target.byteSize() - done);
      var page = readablePage(extent, offset + done);
      if (page == null) {
        target.asSlice(done, length).fill((byte) 0);
      } else {
        MemorySegment.copy(MemorySegment.ofArray(page), within, target, done, length);
      }
      done += length;
    }
  }

  /// Lets [#tryRead] succeed from now on.
  public synchronized void cacheEverything() {
    cached = true;
  }

  @Override
  public synchronized boolean tryRead(long pid, long offset, MemorySegment target)
      throws IOException {
    if (cached) {
      read(pid, offset, target);
    }
    return cached;
  }

  @Override
  public synchronized void write(long pid, long offset, MemorySegment source) throws IOException {
    change(pid, offset, source.byteSize(), source, false);
    if (recordsWrites) {
      writeLengths.add(source.byteSize());
    }
  }

  @Override
  public synchronized void zero(long pid, long offset, long lengthBytes, boolean punch)
      throws IOException {
    change(pid, offset, lengthBytes, null, punch);
  }

  @Override
  public synchronized long blocksNeeded(long pid, long offset, long lengthBytes, boolean punch)
      throws IOException {
    var extent = find(pid);
    int blockBytes = geometry.blockBytes();
    long needed = 0;
    for (long at = offset; at < offset + lengthBytes; at += blockBytes - at % blockBytes) {
      var block = extent.blocks.get((int) (at / blockBytes));
      boolean shared = block != null && block.references > 1;
      boolean whole = at % blockBytes == 0 && at + blockBytes <= offset + lengthBytes;
      needed += (punch ? shared && !whole : shared || block == null) ? 1 : 0;
    }
    return needed;
  }

  @Override
  public synchronized void flush() throws IOException {
    beginChange();
    flushCount++;
    if (fileSystemFull) {
      throw new StorageException.Unavailable(
          "the store has stopped", new StorageException.OutOfSpace("no space"));
    }
    if (nextFlushFails) {
      nextFlushFails = false;
      unflushed.clear();
      throw new IOException("the simulated disk could not flush");
    }
    unflushed.forEach(change -> change.persist(null));
    unflushed.clear();
  }

  @Override
  public synchronized BitSet mappedBlocks(long pid) throws IOException {
    var mapped = new BitSet();
    find(pid).blocks.keySet().forEach(mapped::set);
    return mapped;
  }

  @Override
  public synchronized BitSet unsharedBlocks(long pid, long other) throws IOException {
    var unshared = mappedBlocks(other);
    var theirs = find(other).blocks;
    find(pid)
        .blocks
        .forEach((index, block) -> unshared.set(index, !block.equals(theirs.get(index))));
    return unshared;
  }

  @Override
  public synchronized long capacityBytes() {
    return capacityBytes;
  }

  @Override
  public synchronized long usedBytes() {
    return usedBlocks * geometry.blockBytes();
  }

  @Override
  public void close() {}

  /// Writes `source`, or zeroes if it is null. All new blocks are made before the first is mapped,
  /// so that a refusal changes nothing.
  private void change(
      long pid, long offset, long length, @Nullable MemorySegment source, boolean punch)
      throws IOException {
    beginChange();
    var extent = find(pid);
    checkRange(offset, length);
    var patches = new ArrayList<Patch>();
    long needed = 0;
    for (long done = 0; done < length; ) {
      int index = (int) ((offset + done) / geometry.blockBytes());
      int from = (int) ((offset + done) % geometry.blockBytes());
      int size = (int) Math.min(geometry.blockBytes() - from, length - done);
      var before = extent.blocks.get(index);
      Block after = null;
      if (!punch || (before != null && size < geometry.blockBytes())) {
        checkEdges(extent, offset + done, size);
        after = patched(before, from, size, source == null ? null : source.asSlice(done, size));
        needed += before == null || before.references > 1 ? 1 : 0;
      }
      patches.add(new Patch(index, from, size, before, after));
      done += size;
    }
    if (needed > 0 && (usedBlocks + needed) * geometry.blockBytes() > capacityBytes) {
      throw new StorageException.OutOfSpace("the simulated disk is full");
    }
    for (var patch : patches) {
      release(patch.before);
      hold(patch.after);
      map(extent, patch.index, patch.after);
      unflushed.add(tear -> persist(stored(pid, extent), patch, tear));
    }
  }

  /// A change of `size` bytes within one block; null is a hole.
  private record Patch(
      int index, int from, int size, @Nullable Block before, @Nullable Block after) {}

  private void persist(@Nullable Extent stored, Patch patch, @Nullable RandomGenerator tear) {
    if (stored == null) {
      return;
    }
    var old = stored.blocks.get(patch.index);
    if (tear == null && (old == null ? patch.before == null : old.equals(patch.before))) {
      map(stored, patch.index, patch.after);
      return;
    }
    int from = patch.from + (tear == null || tear.nextBoolean() ? 0 : tear.nextInt(patch.size));
    int rest = patch.from + patch.size - from;
    int size = tear == null ? rest : 1 + tear.nextInt(rest);
    var content = MemorySegment.ofArray(new byte[geometry.blockBytes()]);
    for (int i = 0; patch.after != null && i < patch.after.pages.length; i++) {
      var page = patch.after.pages[i];
      if (isDamaged(page)) {
        map(stored, patch.index, patch.after);
        return;
      } else if (page != null) {
        content.asSlice((long) i * pageBytes).copyFrom(MemorySegment.ofArray(page));
      }
    }
    map(stored, patch.index, patched(old, from, size, content.asSlice(from, size)));
  }

  private Block patched(@Nullable Block old, int from, int size, @Nullable MemorySegment source) {
    var pages = old == null ? new byte[geometry.blockBytes() / pageBytes][] : old.pages.clone();
    for (int done = 0; done < size; ) {
      int index = (from + done) / pageBytes;
      int within = (from + done) % pageBytes;
      int length = Math.min(pageBytes - within, size - done);
      if (length == pageBytes && source == null) {
        pages[index] = null;
      } else if (length == pageBytes || !isDamaged(pages[index])) {
        var kept = length == pageBytes ? null : pages[index];
        pages[index] = kept == null ? new byte[pageBytes] : kept.clone();
        var target = MemorySegment.ofArray(pages[index]).asSlice(within, length);
        if (source == null) {
          target.fill((byte) 0);
        } else {
          target.copyFrom(source.asSlice(done, length));
        }
      }
      done += length;
    }
    return new Block(pages);
  }

  /// A page that is changed in part must be read first.
  private void checkEdges(Extent extent, long offset, int size) throws IOException {
    for (long edge : new long[] {offset, offset + size}) {
      if (edge % pageBytes != 0) {
        var _ = readablePage(extent, edge);
      }
    }
  }

  private byte @Nullable [] readablePage(Extent extent, long offset) throws IOException {
    var block = extent.blocks.get((int) (offset / geometry.blockBytes()));
    var page =
        block == null ? null : block.pages[(int) (offset % geometry.blockBytes()) / pageBytes];
    if (isDamaged(page)) {
      throw new StorageException.Damaged("the checksum at byte " + offset + " does not match");
    }
    return page;
  }

  private static boolean isDamaged(byte @Nullable [] page) {
    return page != null && page.length == 0;
  }

  private static void map(Extent extent, int index, @Nullable Block block) {
    if (block == null) {
      extent.blocks.remove(index);
    } else {
      extent.blocks.put(index, block);
    }
  }

  private void hold(@Nullable Block block) {
    if (block != null && block.references++ == 0) {
      usedBlocks++;
    }
  }

  private void release(@Nullable Block block) {
    if (block != null && --block.references == 0) {
      usedBlocks--;
    }
  }

  private @Nullable Extent stored(long pid, Extent extent) {
    var stored = durable.get(pid);
    return stored != null && stored.number == extent.number ? stored : null;
  }

  private Extent find(long pid) throws IOException {
    checkWorks();
    var extent = extents.get(pid);
    if (extent == null) {
      throw new StorageException.NotFound("extent " + pid + " is not on the simulated disk");
    }
    return extent;
  }

  private void checkRange(long offset, long length) {
    if (offset < 0 || length < 0 || offset + length > geometry.extentBytes()) {
      throw new AssertionError("%d+%d is outside an extent".formatted(offset, length));
    }
  }

  private void beginChange() throws IOException {
    changesUntilPowerCut--;
    checkWorks();
  }

  private void checkWorks() throws IOException {
    if (failed || isPowerCut()) {
      throw new IOException("the simulated disk has failed");
    }
  }
}
