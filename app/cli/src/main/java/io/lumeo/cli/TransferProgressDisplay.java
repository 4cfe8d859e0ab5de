package io.lumeo.cli;

import io.lumeo.common.process.TimeSource;
import io.lumeo.common.text.HumanFormat;
import io.lumeo.service.CloseableProgressMonitor;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.BooleanSupplier;

/// A progress line: bytes transferred, rate and time left.
final class TransferProgressDisplay implements CloseableProgressMonitor {
  private static final long REDRAWN_EVERY_NANOS = Duration.ofMillis(250).toNanos();
  private static final long LOGGED_EVERY_NANOS = Duration.ofMinutes(1).toNanos();

  /// The rate is averaged over these samples: about ten seconds on a terminal.
  private static final int MAX_SAMPLES = 40;

  private final PrintWriter out;
  private final Style style;
  private final BooleanSupplier cancelled;
  private final TimeSource time;
  private final Deque<Sample> samples = new ArrayDeque<>();

  private record Sample(long nanos, long done) {}

  enum Style {
    HIDDEN,
    /// On a terminal, where it is erased at the end.
    REDRAWN,
    /// As a new line every minute.
    LOGGED
  }

  /// @param cancelled whether to stop
  TransferProgressDisplay(
      PrintWriter out, Style style, BooleanSupplier cancelled, TimeSource time) {
    this.out = out;
    this.style = style;
    this.cancelled = cancelled;
    this.time = time;
  }

  @Override
  public void report(String what, long done, long total) {
    if (!samples.isEmpty() && done < samples.getLast().done()) {
      samples.clear(); // a new phase has a rate of its own
    }
    switch (style) {
      case HIDDEN -> {}
      case REDRAWN -> redraw(what, done, total);
      case LOGGED -> log(what, done, total);
    }
  }

  @Override
  public void waiting(String reason) {
    out.println(
        (style == Style.REDRAWN ? "\r\u001b[K" : "") + "lumeo: " + ResultPrinter.oneLine(reason));
    out.flush();
  }

  private void redraw(String what, long done, long total) {
    if (samples.isEmpty() || hasPassed(REDRAWN_EVERY_NANOS) || done >= total) {
      addSample(done);
      out.print("\r\u001b[K" + ResultPrinter.oneLine(line(what, done, total)));
      out.flush();
    }
  }

  private void log(String what, long done, long total) {
    if (samples.isEmpty()) {
      addSample(done);
    } else if (hasPassed(LOGGED_EVERY_NANOS)) {
      addSample(done);
      out.println("lumeo: " + ResultPrinter.oneLine(line(what, done, total)));
      out.flush();
    }
  }

  private boolean hasPassed(long nanos) {
    return time.nanos() - samples.getLast().nanos() >= nanos;
  }

  private void addSample(long done) {
    samples.add(new Sample(time.nanos(), done));
    if (samples.size() > MAX_SAMPLES) {
      samples.removeFirst();
    }
  }

  private String line(String what, long done, long total) {
    var line =
        "%s: %s of %s (%d %%)"
            .formatted(
                what,
                HumanFormat.bytes(done),
                HumanFormat.bytes(total),
                total == 0 ? 100 : (long) (done * 100.0 / total));
    var first = samples.getFirst();
    var seconds = (samples.getLast().nanos() - first.nanos()) / 1e9;
    var rate = (long) ((done - first.done()) / seconds);
    return seconds <= 0 || rate <= 0
        ? line
        : "%s, %s/s, %s left"
            .formatted(
                line, HumanFormat.bytes(rate), left(Duration.ofSeconds((total - done) / rate)));
  }

  /// `2 h 5 min`, `3 min`, `12 s`.
  private static String left(Duration left) {
    if (left.toHours() > 0) {
      return "%d h %d min".formatted(left.toHours(), left.toMinutesPart());
    }
    return left.toMinutes() > 0
        ? "%d min %d s".formatted(left.toMinutes(), left.toSecondsPart())
        : left.toSeconds() + " s";
  }

  @Override
  public boolean isCancelled() {
    return cancelled.getAsBoolean();
  }

  @Override
  public void close() {
    erase();
  }

  /// Erases the line before other output. The next report starts a new one.
  void erase() {
    if (style == Style.REDRAWN && !samples.isEmpty()) {
      out.print("\r\u001b[K");
      out.flush();
    }
    samples.clear();
  }
}
