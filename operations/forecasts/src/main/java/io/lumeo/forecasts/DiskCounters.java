package io.lumeo.forecasts;

import io.lumeo.block.stats.IoCounters;
import io.lumeo.block.stats.OperationCounters;
import io.lumeo.common.text.UnitFormat;
import java.util.List;
import java.util.regex.Pattern;

/// The kernel's cumulative I/O counters of a block device: the fields of a `/proc/diskstats` line
/// after its first three.
///
/// Source: the kernel's Documentation/admin-guide/iostats.rst. Sectors are of 512 bytes whatever
/// the device's are. Times are milliseconds in 32 bits: they wrap after 49 days of work.
///
/// @param readMillis summed over all requests, so that it can pass faster than time
/// @param inFlight requests in flight now: not a counter
/// @param busyMillis time with any request in flight
/// @param queueMillis requests in flight, summed over time
public record DiskCounters(
    long reads,
    long readSectors,
    long readMillis,
    long writes,
    long writtenSectors,
    long writeMillis,
    long inFlight,
    long busyMillis,
    long queueMillis) {
  private static final int MIN_FIELDS = 11;
  private static final int NAME_FIELDS = 3;
  private static final Pattern SPACES = Pattern.compile("\\s+");

  /// The counters of one line of `/proc/diskstats`.
  ///
  /// @param device its number as `major:minor`
  /// @param name the kernel's: `dm-3`, `nvme0n1`
  public record DeviceEntry(String device, String name, DiskCounters counters) {}

  /// Converts these counters. The kernel counts a flush as a write.
  public IoCounters toIoCounters() {
    return IoCounters.of(
        new OperationCounters(
            reads, readSectors * UnitFormat.SECTOR_BYTES, readMillis * 1000, List.of()),
        new OperationCounters(
            writes, writtenSectors * UnitFormat.SECTOR_BYTES, writeMillis * 1000, List.of()),
        inFlight > 0);
  }

  /// Reads one line of `/proc/diskstats`.
  ///
  /// @throws IllegalArgumentException if it is not such a line
  public static DeviceEntry parseDiskstats(String line) {
    var fields = List.of(SPACES.split(line.strip()));
    if (fields.size() < NAME_FIELDS + MIN_FIELDS) {
      throw invalidLine(line);
    }
    return new DeviceEntry(
        fields.get(0) + ":" + fields.get(1),
        fields.get(2),
        of(fields.subList(NAME_FIELDS, fields.size()), line));
  }

  private static DiskCounters of(List<String> fields, String text) {

    var values = new long[MIN_FIELDS];
    try {
      for (var i = 0; i < values.length; i++) {
        values[i] = Long.parseUnsignedLong(fields.get(i));
      }
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(invalidLine(text).getMessage(), e);
    }
    return new DiskCounters(
        values[0],
        values[2],
        values[3],
        values[4],
        values[6],
        values[7],
        values[8],
        values[9],
        values[10]);
  }

  private static IllegalArgumentException invalidLine(String text) {
    return new IllegalArgumentException(
        "invalid diskstats line \"%s\": expected at least %d numbers"
            .formatted(text.strip(), MIN_FIELDS));
  }
}
