package io.lumeo.nbd.server;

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
  private final LongAdder[] deviceNanos = adders();
  private final LongAdder throttledNanos = new LongAdder();
  private final LongAdder opened = new LongAdder();
  private final LongAdder closed = new LongAdder();
  private final FailureLogThrottle logThrottle = new FailureLogThrottle();

  FailureLogThrottle logThrottle() {
    return logThrottle;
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

  /// Records a device operation that began at `startNanos` and has just ended.
  void recordDeviceTime(NbdCommand command, long startNanos) {
    deviceNanos[command.type()].add(Math.max(0, System.nanoTime() - startNanos));
  }

  void recordThrottled(long nanos) {
    throttledNanos.add(nanos);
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
            command,
            new NbdCommandStatistics(
                requests[i].sum(), errors[i].sum(), bytes[i].sum(), deviceNanos[i].sum()));
      }
    }
    long closedBefore = closed.sum();
    long openedBefore = opened.sum();
    return new NbdExportStatistics(
        (int) (openedBefore - closedBefore), openedBefore, throttledNanos.sum(), commands);
  }

  private static LongAdder[] adders() {
    var adders = new LongAdder[COMMANDS.length];
    for (int i = 0; i < adders.length; i++) {
      adders[i] = new LongAdder();
    }
    return adders;
  }
}
