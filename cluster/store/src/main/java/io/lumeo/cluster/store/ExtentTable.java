package io.lumeo.cluster.store;

import static io.lumeo.cluster.store.ExtentStoreEncoding.U32;
import static io.lumeo.cluster.store.ExtentStoreEncoding.U64;

import io.lumeo.block.Invariant;
import io.lumeo.block.StorageException;
import io.lumeo.thin.ThinDevice;
import io.lumeo.thin.ThinDeviceId;
import io.lumeo.thin.ThinPool;
import java.io.IOException;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Maps each extent to its thin device and header. Row *n* of the file belongs to thin device *n*;
/// an unused row is all zeroes. Thread-safe.
final class ExtentTable {
  private static final StructLayout ROW =
      MemoryLayout.structLayout(
          U32.withName("checksum"),
          U32.withName("header_length"),
          U64.withName("pid"),
          MemoryLayout.sequenceLayout(ExtentStore.MAX_HEADER_BYTES, ValueLayout.JAVA_BYTE)
              .withName("header"),
          MemoryLayout.paddingLayout(16));

  private static final long HEADER_LENGTH = ExtentStoreEncoding.offset(ROW, "header_length");
  private static final long PID = ExtentStoreEncoding.offset(ROW, "pid");
  private static final long HEADER = ExtentStoreEncoding.offset(ROW, "header");
  private static final long ROW_BYTES = ROW.byteSize();

  /// The file grows in steps of this size.
  private static final int STEP_BYTES = 64 << 10;

  private static final class Row {
    final ThinDeviceId id;
    byte[] header;

    /// Opened when it is first needed.
    volatile @Nullable ThinDevice device;

    Row(ThinDeviceId id, byte[] header) {
      this.id = id;
      this.header = header;
    }
  }

  private final ExtentStoreJournal journal;
  private final ExtentStoreFile file;
  private final ThinPool pool;
  private final long extentBytes;
  private final Map<Long, Row> rows = new ConcurrentHashMap<>();
  private final BitSet usedRows = new BitSet();
  private long allocatedBytes;

  /// Loads the table.
  ///
  /// @throws StorageException.Damaged if a row is damaged or the rows do not match the pool's
  ///   devices
  ExtentTable(ExtentStoreJournal journal, ThinPool pool, long extentBytes) throws IOException {
    this.journal = journal;
    this.file = journal.file(ExtentStoreFileType.EXTENTS);
    this.pool = pool;
    this.extentBytes = extentBytes;
    if (file.sizeBytes() % STEP_BYTES != 0) {
      throw file.damaged("its size is not a multiple of " + STEP_BYTES);
    }
    var step = ExtentStoreEncoding.onHeap(STEP_BYTES);
    for (long at = 0; at < file.sizeBytes(); at += ROW_BYTES) {
      if (at % STEP_BYTES == 0) {
        file.read(at, step);
      }
      load((int) (at / ROW_BYTES), step.asSlice(at % STEP_BYTES, ROW_BYTES));
    }
    var devices = new BitSet();
    pool.devices().forEach(device -> devices.set(device.id().value()));
    if (!devices.equals(usedRows)) {
      throw file.damaged("its rows do not match the pool's devices");
    }
  }

  private void load(int number, MemorySegment row) throws StorageException.Damaged {
    if (ExtentStoreEncoding.isZero(row)) {
      return;
    }
    if (!ExtentStoreEncoding.hasValidChecksum(row, number)) {
      throw file.damaged("checksum mismatch in row %d".formatted(number));
    }
    var header = row.asSlice(HEADER, row.get(U32, HEADER_LENGTH)).toArray(ValueLayout.JAVA_BYTE);
    rows.put(row.get(U64, PID), new Row(new ThinDeviceId(number), header));
    usedRows.set(number);
  }

  synchronized Map<Long, byte[]> headers() {
    var headers = new TreeMap<Long, byte[]>();
    rows.forEach((pid, row) -> headers.put(pid, row.header.clone()));
    return headers;
  }

  synchronized void create(long pid, long parent, byte[] header) throws IOException {
    checkHeaderSize(header);
    if (rows.containsKey(pid)) {
      throw new StorageException.AlreadyExists(
          "extent %d already exists in %s; delete it first".formatted(pid, file.name()));
    }
    var row = new Row(ThinDeviceId.of(usedRows.nextClearBit(0)), header.clone());
    allocate(row);
    if (parent == 0) {
      pool.createThin(row.id);
    } else {
      pool.createSnapshot(row.id, row(parent).id);
    }
    write(pid, row);
    usedRows.set(row.id.value());
    rows.put(pid, row);
  }

  private void allocate(Row row) throws IOException {
    long end = (offset(row) / STEP_BYTES + 1) * STEP_BYTES;
    if (end > allocatedBytes) {
      file.growTo(end);
      file.allocate(allocatedBytes, end - allocatedBytes);
      allocatedBytes = end;
    }
  }

  synchronized void setHeader(long pid, byte[] header) throws IOException {
    checkHeaderSize(header);
    var row = row(pid);
    row.header = header.clone();
    write(pid, row);
  }

  private void write(long pid, Row row) throws IOException {
    var bytes = ExtentStoreEncoding.onHeap(ROW_BYTES);
    bytes.set(U32, HEADER_LENGTH, row.header.length);
    bytes.set(U64, PID, pid);
    bytes.asSlice(HEADER).copyFrom(MemorySegment.ofArray(row.header));
    ExtentStoreEncoding.setChecksum(bytes, row.id.value());
    journal.write(ExtentStoreFileType.EXTENTS, offset(row), bytes);
  }

  synchronized void delete(long pid) throws IOException {
    var row = row(pid);
    var stored = ExtentStoreEncoding.onHeap(ROW_BYTES);
    journal.read(ExtentStoreFileType.EXTENTS, offset(row), stored);
    Invariant.check(
        stored.get(U64, PID) == pid,
        "a deleted device belongs to its extent",
        row.id,
        stored.get(U64, PID),
        pid);
    rows.remove(pid);
    var device = row.device;
    if (device != null) {
      device.close();
    }
    pool.delete(row.id);
    journal.write(
        ExtentStoreFileType.EXTENTS, offset(row), ExtentStoreEncoding.ZEROES.asSlice(0, ROW_BYTES));
    usedRows.clear(row.id.value());
  }

  /// A query on an extent's thin device. Deleting the extent closes the device.
  @FunctionalInterface
  interface DeviceQuery<T> {
    T apply(ThinDevice device) throws IOException;
  }

  /// Whether a [#query] would find the extent's device without reading metadata.
  boolean isOpen(long pid) {
    var row = rows.get(pid);
    return row != null && row.device != null;
  }

  <T> T query(long pid, DeviceQuery<T> query) throws IOException {
    var row = row(pid);
    var device = row.device;
    try {
      return query.apply(device == null ? open(pid) : device);
    } catch (StorageException.Unavailable e) {
      throw row.equals(rows.get(pid)) ? e : notFound(pid);
    }
  }

  private synchronized ThinDevice open(long pid) throws IOException {
    var row = row(pid);
    var device = row.device;
    if (device == null) {
      device = pool.openDevice(row.id, extentBytes, false, null);
      row.device = device;
    }
    return device;
  }

  private Row row(long pid) throws StorageException.NotFound {
    var row = rows.get(pid);
    if (row == null) {
      throw notFound(pid);
    }
    return row;
  }

  private StorageException.NotFound notFound(long pid) {
    return new StorageException.NotFound(
        "extent %d does not exist in %s; get its location from the masters"
            .formatted(pid, file.name()));
  }

  private static long offset(Row row) {
    return row.id.value() * ROW_BYTES;
  }

  private static void checkHeaderSize(byte[] header) throws StorageException.InvalidArgument {
    if (header.length > ExtentStore.MAX_HEADER_BYTES) {
      throw new StorageException.InvalidArgument(
          "a header of %d bytes is too long; the maximum is %d"
              .formatted(header.length, ExtentStore.MAX_HEADER_BYTES));
    }
  }
}
