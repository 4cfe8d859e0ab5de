package io.lumeo.compatibility.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// The history of client operations on blocks. Each block is a register that starts at 0 and never
/// receives the same value twice. Times are distinct nanoseconds since the start. Thread-safe.
final class RegisterHistory {
  /// The outcome of an operation, in Jepsen's terms. `FAIL` means that it did not happen; after
  /// `INFO` it may take effect at any later time, or never.
  enum Type {
    OK,
    FAIL,
    INFO
  }

  /// An operation. It counts as failed while in flight.
  ///
  /// @param value the value written, or the value read if the outcome is `OK`
  record Operation(
      boolean write, int block, long value, Type outcome, long invoked, long completed) {}

  private final long start = System.nanoTime();
  private final List<Operation> operations = new ArrayList<>();
  private final SortedMap<Long, String> faults = new TreeMap<>();
  private long last;

  /// An in-flight operation.
  final class Pending {
    private final int index;
    private final Operation begun;

    private Pending(int index, Operation begun) {
      this.index = index;
      this.begun = begun;
    }

    void wrote() {
      complete(this, Type.OK, begun.value());
    }

    void read(long value) {
      complete(this, Type.OK, value);
    }

    /// Records a missing reply or an error.
    void failed() {
      complete(this, begun.outcome(), begun.value());
    }
  }

  synchronized long now() {
    last = Math.max(last + 1, System.nanoTime() - start);
    return last;
  }

  Pending write(int block, long value) {
    return invoke(true, block, value);
  }

  Pending read(int block) {
    return invoke(false, block, 0);
  }

  /// Records a read whose value becomes known later, for example from a snapshot.
  synchronized void readBetween(long invoked, long completed, int block, long value) {
    operations.add(new Operation(false, block, value, Type.OK, invoked, completed));
  }

  /// Annotates the history with a fault.
  synchronized void fault(String what) {
    faults.put(now(), what);
  }

  synchronized List<Operation> operations() {
    return List.copyOf(operations);
  }

  /// Writes one EDN event per line, in Jepsen's `history.edn` format for independent registers: the
  /// value is `[block value]`.
  synchronized void save(Path file) throws IOException {
    record Event(long time, int operation, boolean ends) {}
    var events = new ArrayList<Event>();
    faults.keySet().forEach(time -> events.add(new Event(time, -1, false)));
    for (int at = 0; at < operations.size(); at++) {
      events.add(new Event(operations.get(at).invoked(), at, false));
      events.add(new Event(operations.get(at).completed(), at, true));
    }
    events.sort(Comparator.comparingLong(Event::time));
    var processes = new Processes();
    try (var out = Files.newBufferedWriter(file)) {
      int index = 0;
      for (var event : events) {
        out.write(
            event.operation() < 0
                ? "{:type :info, :process :nemesis, :f :fault, :value \""
                    + faults.get(event.time())
                    + "\""
                : processes.edn(
                    event.operation(), operations.get(event.operation()), event.ends()));
        out.write(", :time " + event.time() + ", :index " + index++ + "}\n");
      }
    }
  }

  private synchronized Pending invoke(boolean write, int block, long value) {
    operations.add(new Operation(write, block, value, write ? Type.INFO : Type.FAIL, now(), now()));
    return new Pending(operations.size() - 1, operations.getLast());
  }

  private synchronized void complete(Pending pending, Type outcome, long value) {
    var begun = pending.begun;
    operations.set(
        pending.index,
        new Operation(begun.write(), begun.block(), value, outcome, begun.invoked(), now()));
  }

  /// Jepsen's processes: each has one operation at a time, and none after one that ended in `INFO`.
  private static final class Processes {
    private final Deque<Integer> idle = new ArrayDeque<>();
    private final Map<Integer, Integer> busy = new HashMap<>();
    private int count;

    String edn(int index, Operation operation, boolean ends) {
      int process =
          ends
              ? busy.remove(index)
              : busy.computeIfAbsent(index, _ -> idle.isEmpty() ? count++ : idle.pop());
      if (ends && operation.outcome() != Type.INFO) {
        idle.push(process);
      }
      boolean hasValue = operation.write() || (ends && operation.outcome() == Type.OK);
      return "{:type :"
          + (ends ? operation.outcome().name().toLowerCase(Locale.ROOT) : "invoke")
          + ", :process "
          + process
          + (operation.write() ? ", :f :write" : ", :f :read")
          + ", :value ["
          + operation.block()
          + " "
          + (hasValue ? operation.value() : "nil")
          + "]";
    }
  }
}
