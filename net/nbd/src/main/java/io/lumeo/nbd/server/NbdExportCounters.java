package io.lumeo.nbd.server;

import io.lumeo.block.stats.IoOperation;
import io.lumeo.block.stats.IoRecorder;
import io.lumeo.nbd.NbdCommandStatistics;
import io.lumeo.nbd.NbdExportStatistics;
import io.lumeo.nbd.protocol.NbdCommand;
import java.util.EnumMap;
import java.util.concurrent.atomic.LongAdder;

/// The request and connection counters of one export. Thread-safe.
final class NbdExportCounters {
  private static final NbdCommand[] COMMANDS = NbdCommand.values();

  private final LongAdder[] requests = adders();
  private final LongAdder[] errors = adders();
  private final LongAdder[] bytes = adders();
  private final IoRecorder io = new IoRecorder();
  private final LongAdder opened = new LongAdder();
  private final LongAdder closed = new LongAdder();
  private final FailureLogThrottle logThrottle = new FailureLogThrottle();

  FailureLogThrottle logThrottle() {
    return logThrottle;
  }

  IoRecorder io() {
    return io;
  }

  boolean hasConnections() {
    return closed.sum() < opened.sum();
  }

  void recordOpen() {
    opened.increment();
  }

  void recordClose() {
    closed.increment();
  }

  void recordSuccess(NbdCommand command, long lengthBytes) {
    requests[command.type()].increment();
    bytes[command.type()].add(lengthBytes);
  }

  /// Records the latency of a read, write or flush whose reply is ready.
  void recordLatency(NbdCommand command, long lengthBytes, long arrivalNanos) {
    switch (command) {
      case READ -> io.record(IoOperation.READ, lengthBytes, arrivalNanos);
      case WRITE -> io.record(IoOperation.WRITE, lengthBytes, arrivalNanos);
      case FLUSH -> io.record(IoOperation.FLUSH, 0, arrivalNanos);
      default -> {}
    }
  }

  void recordFailure(NbdCommand command) {
    requests[command.type()].increment();
    errors[command.type()].increment();
  }

  NbdExportStatistics statistics() {
    var commands = new EnumMap<NbdCommand, NbdCommandStatistics>(NbdCommand.class);
    for (var command : COMMANDS) {
      if (command != NbdCommand.DISCONNECT) {
        int i = command.type();
        commands.put(
            command, new NbdCommandStatistics(requests[i].sum(), errors[i].sum(), bytes[i].sum()));
      }
    }
    long closedBefore = closed.sum();
    long openedBefore = opened.sum();
    return new NbdExportStatistics(
        (int) (openedBefore - closedBefore), openedBefore, commands, io.counters());
  }

  private static LongAdder[] adders() {
    var adders = new LongAdder[COMMANDS.length];
    for (int i = 0; i < adders.length; i++) {
      adders[i] = new LongAdder();
    }
    return adders;
  }
}
