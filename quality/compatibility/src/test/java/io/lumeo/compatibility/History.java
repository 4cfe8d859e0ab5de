package io.lumeo.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;

/// What clients did to blocks, each block a register whose values are never written twice. A block
/// that was never written holds 0. Thread-safe.
final class History {
  /// Jepsen's words. After `FAIL` the operation is known not to have happened; after `INFO` it may
  /// take effect at any later time, or never.
  enum Type {
    INVOKE,
    OK,
    FAIL,
    INFO
  }

  /// An operation that has ended. Its times are places in the order of all events.
  ///
  /// @param value what was written, or what was read if the outcome is `OK`
  record Operation(
      boolean write, int block, long value, Type outcome, long invoked, long completed) {}

  private record Event(Type type, int process, boolean write, int block, long value, long nanos) {}

  private final long start = System.nanoTime();
  private final List<Event> events = new ArrayList<>();
  private final List<Operation> operations = new ArrayList<>();
  private final SortedMap<Integer, List<String>> faults = new TreeMap<>();

  /// A process has one operation at a time, and none after one that ended with `INFO`.
  private final Deque<Integer> idleProcesses = new ArrayDeque<>();

  private int processes;

  /// An operation that is under way.
  final class Pending {
    private final Event invocation;
    private final int index;

    private Pending(Event invocation, int index) {
      this.invocation = invocation;
      this.index = index;
    }

    void wrote() {
      complete(this, Type.OK, invocation.value());
    }

    void read(long value) {
      complete(this, Type.OK, value);
    }

    /// It was not answered, or with an error.
    void failed() {
      complete(this, invocation.write() ? Type.INFO : Type.FAIL, invocation.value());
    }
  }

  Pending write(int block, long value) {
    return invoke(true, block, value);
  }

  Pending read(int block) {
    return invoke(false, block, 0);
  }

  /// Notes a fault, for whoever reads the history.
  synchronized void fault(String what) {
    faults
        .computeIfAbsent(events.size(), _ -> new ArrayList<>())
        .add(
            "{:type :info, :process :nemesis, :f :fault, :value \"%s\", :time %d"
                .formatted(what, System.nanoTime() - start));
  }

  synchronized List<Operation> operations() {
    return List.copyOf(operations);
  }

  /// Writes it in EDN, an event a line, as Jepsen's `history.edn` has independent registers: the
  /// value is `[block value]`.
  synchronized void save(Path file) throws IOException {
    try (var out = Files.newBufferedWriter(file)) {
      int index = 0;
      for (int at = 0; at <= events.size(); at++) {
        for (var fault : faults.getOrDefault(at, List.of())) {
          out.write(fault + ", :index " + index++ + "}\n");
        }
        if (at < events.size()) {
          out.write(edn(events.get(at)) + ", :index " + index++ + "}\n");
        }
      }
    }
  }

  private static String edn(Event event) {
    boolean hasValue = event.write() || event.type() == Type.OK;
    return "{:type :"
        + event.type().name().toLowerCase(Locale.ROOT)
        + ", :process "
        + event.process()
        + (event.write() ? ", :f :write" : ", :f :read")
        + ", :value ["
        + event.block()
        + " "
        + (hasValue ? event.value() : "nil")
        + "], :time "
        + event.nanos();
  }

  private synchronized Pending invoke(boolean write, int block, long value) {
    int process = idleProcesses.isEmpty() ? processes++ : idleProcesses.pop();
    events.add(new Event(Type.INVOKE, process, write, block, value, System.nanoTime() - start));
    return new Pending(events.getLast(), events.size() - 1);
  }

  private synchronized void complete(Pending pending, Type outcome, long value) {
    var invocation = pending.invocation;
    operations.add(
        new Operation(
            invocation.write(), invocation.block(), value, outcome, pending.index, events.size()));
    events.add(
        new Event(
            outcome,
            invocation.process(),
            invocation.write(),
            invocation.block(),
            value,
            System.nanoTime() - start));
    if (outcome != Type.INFO) {
      idleProcesses.push(invocation.process());
    }
  }
}
