package io.lumeo.storage.iostat;

import io.lumeo.block.StorageException;
import io.lumeo.block.stats.IoCounters;
import io.lumeo.storage.ForwardingDataAccess;
import io.lumeo.storage.ForwardingScrubAccess;
import io.lumeo.storage.ForwardingStorageSystem;
import io.lumeo.storage.ScrubAccess;
import io.lumeo.storage.StorageSystem;
import io.lumeo.storage.VolumeDataAccess;
import io.lumeo.storage.content.ForwardingRangeChannel;
import io.lumeo.storage.content.VerifiedStep;
import io.lumeo.storage.content.VolumeRange;
import io.lumeo.storage.content.VolumeRangeChannel;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/// Counts the bytes that a running job, such as a backup, reads from and writes to one pool. The
/// meters of a process are listed until they are closed. Thread-safe.
public final class JobIoMeter implements AutoCloseable {
  private static final Set<JobIoMeter> RUNNING = ConcurrentHashMap.newKeySet();
  private static final Map<List<String>, JobIoMeter> SHARED = new ConcurrentHashMap<>();

  private final String pool;
  private final String type;
  private final String subject;
  private final long startedNanos = System.nanoTime();
  private final LongAdder readBytes = new LongAdder();
  private final LongAdder writtenBytes = new LongAdder();

  private JobIoMeter(String pool, String type, String subject) {
    this.pool = pool;
    this.type = type;
    this.subject = subject;
  }

  /// Starts to list a job.
  ///
  /// @param pool its UUID
  /// @param type such as `backup`
  /// @param subject tells the job from others of its type
  public static JobIoMeter start(String pool, String type, String subject) {
    var meter = new JobIoMeter(pool, type, subject);
    RUNNING.add(meter);
    return meter;
  }

  /// Like [#start], for the requests of jobs that run in other processes, whose end is not known.
  /// Equal arguments yield the same meter, which must not be closed; reports omit it while it is
  /// idle.
  public static JobIoMeter shared(String pool, String type, String subject) {
    return SHARED.computeIfAbsent(List.of(pool, type, subject), _ -> start(pool, type, subject));
  }

  /// Returns the counters of the jobs that run in this process, on any pool.
  public static IoSample running() {
    return IoSample.of(RUNNING.stream().map(JobIoMeter::source).toList());
  }

  /// Returns a view of a system whose volume data is counted for this job.
  public StorageSystem meter(StorageSystem system) {
    return new MeteredSystem(system);
  }

  /// Counts bytes that the job has read by other means.
  public void addRead(long bytes) {
    readBytes.add(bytes);
  }

  @Override
  public void close() {
    RUNNING.remove(this);
  }

  private IoSource source() {
    var counters = IoCounters.ofBytes(readBytes.sum(), writtenBytes.sum());
    return new IoSource(
        IoSource.Kind.JOB,
        pool,
        type,
        subject,
        counters.withAgeMicros((System.nanoTime() - startedNanos) / 1000));
  }

  private final class MeteredSystem extends ForwardingStorageSystem {
    MeteredSystem(StorageSystem system) {
      super(system);
    }

    @Override
    public VolumeDataAccess data() {
      return new ForwardingDataAccess(system) {
        @Override
        public VolumeRangeChannel open(String volume, List<VolumeRange> extents, boolean writable)
            throws StorageException {
          return new MeteredChannel(system.data().open(volume, extents, writable));
        }
      };
    }

    @Override
    public ScrubAccess scrub() {
      return new ForwardingScrubAccess(system) {
        @Override
        public List<String> checksums(String volume, List<VolumeRange> ranges, int unitBytes)
            throws StorageException {
          return system.scrub().checksums(volume, ranges, unitBytes, JobIoMeter.this::addRead);
        }

        @Override
        public VerifiedStep verify(String pool, long offset, long maxBytes)
            throws StorageException {
          var step = system.scrub().verify(pool, offset, maxBytes);
          addRead(step.readBytes());
          return step;
        }
      };
    }
  }

  private final class MeteredChannel extends ForwardingRangeChannel {
    private final VolumeRangeChannel channel;

    MeteredChannel(VolumeRangeChannel channel) {
      super(channel.sizeBytes());
      this.channel = channel;
    }

    @Override
    public ByteBuffer read(long position, int lengthBytes) throws StorageException {
      var bytes = channel.read(position, lengthBytes);
      addRead(lengthBytes);
      return bytes;
    }

    @Override
    public void write(long position, ByteBuffer bytes) throws StorageException {
      int lengthBytes = bytes.remaining();
      channel.write(position, bytes);
      writtenBytes.add(lengthBytes);
    }

    @Override
    public byte[] digest() throws StorageException {
      var digest = channel.digest();
      addRead(sizeBytes());
      return digest;
    }

    @Override
    protected <T> T forward(ChannelCall<T> call) throws StorageException {
      return call.apply(channel);
    }

    @Override
    public boolean allowsConcurrentReads() {
      return channel.allowsConcurrentReads();
    }

    @Override
    public void close() throws StorageException {
      channel.close();
    }
  }
}
