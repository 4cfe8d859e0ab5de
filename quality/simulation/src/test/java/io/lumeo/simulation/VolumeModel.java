package io.lumeo.simulation;

import java.util.ArrayList;
import java.util.List;

/// A model of the values that each byte of a volume may hold under the contract: a disk with a
/// volatile cache and one writer at a time. It observes the start and end of requests and knows
/// nothing of replicas.
///
/// Each byte has a list of candidates. A write adds one. Its acknowledgment *hides* the candidates
/// that were resolved before it began, and a flush removes them. A new lease acts as a crash:
/// hidden candidates may reappear. A read must return a candidate that was visible when it began,
/// and hides older ones, permanently if the candidate survived a crash.
final class VolumeModel {
  private static final class Candidate {
    final byte value;
    final List<Candidate> place;

    /// Whether it can no longer take effect later.
    boolean resolved;

    /// Whether it is from before the present lease.
    boolean inherited;

    boolean hidden;
    boolean overwritten;

    Candidate(byte value, List<Candidate> place) {
      this.value = value;
      this.place = place;
      place.add(this);
    }

    void inherit() {
      resolved = true;
      inherited = true;
      hidden = false;
      overwritten = false;
    }

    void remove() {
      place.remove(this);
    }
  }

  /// A request that has begun.
  private abstract class Request {
    final long epoch;
    private final boolean fenced;

    Request(long epoch) {
      this.epoch = epoch;
      this.fenced = !holds(epoch);
    }

    void checkNotFenced(String breach) {
      if (fenced) {
        throw new AssertionError(
            "%s: lease %d of %s served a request that began after it was replaced"
                .formatted(breach, epoch, name));
      }
    }
  }

  /// A write, or a zeroing.
  final class Write extends Request {
    private final List<Candidate> own = new ArrayList<>();
    private final List<Candidate> older = new ArrayList<>();

    private Write(long epoch, int offset, int lengthBytes, byte value) {
      super(epoch);
      for (int at = offset; holds(epoch) && at < offset + lengthBytes; at++) {
        var place = bytes.get(at);
        addSettled(place, older);
        own.add(new Candidate(value, place));
        for (var read : reads) {
          read.allow(at, own.getLast());
        }
      }
    }

    void succeeded(boolean durable) {
      checkNotFenced("two writers");
      failed();
      for (var candidate : older) {
        if (durable) {
          candidate.remove();
        } else if (holds(epoch)) {
          candidate.hidden = true;
          candidate.overwritten = true;
        }
      }
    }

    /// It may have taken effect, or not.
    void failed() {
      own.forEach(candidate -> candidate.resolved = true);
    }
  }

  final class Flush {
    private final List<Candidate> overwritten = new ArrayList<>();

    private Flush(long epoch) {
      for (var place : holds(epoch) ? bytes : List.<List<Candidate>>of()) {
        for (var candidate : place) {
          if (candidate.overwritten) {
            overwritten.add(candidate);
          }
        }
      }
    }

    void succeeded() {
      overwritten.forEach(Candidate::remove);
    }
  }

  final class Read extends Request {
    private final int offset;
    private final List<List<Candidate>> allowed = new ArrayList<>();
    private final List<List<Candidate>> older = new ArrayList<>();

    private Read(long epoch, int offset, int lengthBytes) {
      super(epoch);
      this.offset = offset;
      for (int at = offset; holds(epoch) && at < offset + lengthBytes; at++) {
        allowed.add(new ArrayList<>(bytes.get(at)));
        allowed.getLast().removeIf(candidate -> candidate.hidden);
        older.add(new ArrayList<>());
        addSettled(bytes.get(at), older.getLast());
      }
      reads.add(this);
    }

    void succeeded(byte[] found) {
      checkNotFenced("a stale read");
      failed();
      for (int i = 0; i < found.length; i++) {
        see(i, found[i]);
      }
    }

    void failed() {
      reads.remove(this);
    }

    private void see(int i, byte value) {
      boolean explained = false;
      boolean inherited = true;
      for (var candidate : allowed.get(i)) {
        explained |= candidate.value == value;
        inherited &= candidate.value != value || candidate.inherited;
      }
      if (!explained) {
        throw new AssertionError(
            "a lost write or a stale read: byte %d of %s is %d; expected one of %s"
                .formatted(
                    offset + i, name, value, allowed.get(i).stream().map(c -> c.value).toList()));
      }
      for (var candidate : older.get(i)) {
        if (candidate.value != value && holds(epoch)) {
          candidate.hidden = true;
          if (inherited && candidate.inherited) {
            candidate.remove();
          }
        }
      }
    }

    private void allow(int at, Candidate candidate) {
      if (at >= offset && at - offset < allowed.size()) {
        allowed.get(at - offset).add(candidate);
      }
    }
  }

  private final String name;
  private final List<List<Candidate>> bytes = new ArrayList<>();
  private final List<Read> reads = new ArrayList<>();

  /// The epoch of the newest lease; 0 for a snapshot, and while there has been none.
  private long epoch;

  private long branch;

  VolumeModel(String name) {
    this.name = name;
  }

  Write write(long lease, int offset, int lengthBytes, byte value) {
    return new Write(lease, offset, lengthBytes, value);
  }

  Flush flush(long lease) {
    return new Flush(lease);
  }

  Read read(long lease, int offset, int lengthBytes) {
    return new Read(lease, offset, lengthBytes);
  }

  /// Whether a byte may have this value after a crash.
  boolean maySurvive(int offset, byte value) {
    for (var candidate : bytes.get(offset)) {
      if (candidate.value == value) {
        return true;
      }
    }
    return false;
  }

  long epoch() {
    return epoch;
  }

  /// Increases with each rollback. Unlike the master's record, it outlives the volume.
  long branch() {
    return branch;
  }

  boolean holds(long lease) {
    return lease == epoch;
  }

  /// A new lease has been granted.
  void grant(long lease) {
    epoch = lease;
    bytes.forEach(place -> place.forEach(Candidate::inherit));
  }

  void grow(long sizeBytes) {
    while (bytes.size() < sizeBytes) {
      bytes.add(new ArrayList<>());
      new Candidate((byte) 0, bytes.getLast()).inherit();
    }
  }

  /// Takes the content of `source`, as a snapshot, a clone or a rollback does.
  ///
  /// @param drained whether the source's writer has flushed for it, and not crashed
  void copy(VolumeModel source, boolean drained) {
    branch++;
    epoch = 0;
    bytes.clear();
    for (var place : source.bytes) {
      bytes.add(new ArrayList<>());
      for (var candidate : place) {
        if (!drained || !candidate.overwritten) {
          new Candidate(candidate.value, bytes.getLast()).inherit();
        }
      }
    }
  }

  private static void addSettled(List<Candidate> place, List<Candidate> to) {
    for (var candidate : place) {
      if (candidate.resolved) {
        to.add(candidate);
      }
    }
  }
}
