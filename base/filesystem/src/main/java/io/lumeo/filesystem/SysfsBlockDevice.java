package io.lumeo.filesystem;

import io.lumeo.block.BlockDevice;
import io.lumeo.block.DeviceNumber;
import io.lumeo.common.RetryWindow;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/// A block device of this host as sysfs describes it. Needs no privileges and no device node.
///
/// @param directory such as `/sys/class/block/loop0`
public record SysfsBlockDevice(Path directory) {

  /// Finds a device by its node, or by the kernel's name if `/dev` lacks the node.
  public static SysfsBlockDevice of(Path device) throws IOException {
    return new SysfsBlockDevice(
        Files.exists(device)
            ? Path.of("/sys/dev/block", DeviceNumber.at(device).toString()).toRealPath()
            : Path.of("/sys/class/block").resolve(device.getFileName()));
  }

  /// Its `major:minor`.
  ///
  /// @throws IOException if it does not exist
  public String number() throws IOException {
    return attribute("dev");
  }

  /// Its current size.
  ///
  /// @throws IOException if it does not exist
  public long sizeBytes() throws IOException {
    return Long.parseLong(attribute("size")) * BlockDevice.SECTOR_BYTES;
  }

  /// A number that no other disk gets until the next boot; empty before Linux 5.15.
  public Optional<Long> sequence() throws IOException {
    return Files.exists(directory.resolve("diskseq"))
        ? Optional.of(Long.valueOf(attribute("diskseq")))
        : Optional.empty();
  }

  /// The path in `/dev/mapper`, which `mount` records instead of `/dev/dm-N`.
  ///
  /// @throws IOException if the device disappears
  public Optional<String> mapperPath() throws IOException {
    return Files.exists(directory.resolve("dm"))
        ? Optional.of("/dev/mapper/" + attribute("dm/name"))
        : Optional.empty();
  }

  /// Blocks until the device [is stalled][#isStalledFor].
  ///
  /// @throws IOException if it is removed or the thread is interrupted
  public void awaitStall(Duration duration) throws IOException {
    while (!isStalledFor(duration)) {
      var _ = new RetryWindow(duration, duration.dividedBy(100)).awaitNextAttempt();
    }
  }

  /// Whether the device keeps reads, writes or flushes in flight for this long without completing
  /// one of the same kind. Returns as soon as every kind is idle or has made progress.
  ///
  /// @throws IOException if it is removed or the thread is interrupted
  public boolean isStalledFor(Duration duration) throws IOException {
    var window = new RetryWindow(duration, duration.dividedBy(100));
    var detector = new IoStallDetector(sample(), Files.exists(directory.resolve("mq")));
    while (detector.isStalled() && window.awaitNextAttempt()) {
      detector.add(sample());
    }
    if (Thread.currentThread().isInterrupted()) {
      throw new InterruptedIOException("interrupted");
    }
    return detector.isStalled();
  }

  /// The number of reads, writes and discards that it has completed.
  ///
  /// @throws IOException if it is removed
  public long completedRequests() throws IOException {
    var sample = sample();
    return sample.reads() + sample.writes() + sample.discards();
  }

  /// Reads `stat` first, so that a request in `inflight` is not yet counted as completed.
  private IoStallDetector.Sample sample() throws IOException {
    return IoStallDetector.Sample.parse(attribute("stat"), attribute("inflight"));
  }

  /// The file of a loop device.
  Optional<String> backingFile() throws IOException {
    return Files.exists(directory.resolve("loop"))
        ? Optional.of(attribute("loop/backing_file"))
        : Optional.empty();
  }

  /// Whether it is `base`, or reaches it through partitions, device mapper, MD or loop devices.
  ///
  /// @throws IOException if a device disappears
  public boolean isStackedOn(SysfsBlockDevice base) throws IOException {
    if (number().equals(base.number())) {
      return true;
    }
    if (Files.exists(directory.resolve("partition"))) {
      return new SysfsBlockDevice(directory.resolve("..")).isStackedOn(base);
    }
    if (Files.exists(directory.resolve("loop"))) {
      var file = Path.of(attribute("loop/backing_file"));
      return file.startsWith("/dev") && !Files.isRegularFile(file) && of(file).isStackedOn(base);
    }
    try (var lower = Files.newDirectoryStream(directory.resolve("slaves"))) {
      for (var device : lower) {
        if (new SysfsBlockDevice(device).isStackedOn(base)) {
          return true;
        }
      }
    }
    return false;
  }

  private String attribute(String name) throws IOException {
    return Files.readString(directory.resolve(name)).strip();
  }
}
