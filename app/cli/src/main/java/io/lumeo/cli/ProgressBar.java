package io.lumeo.cli;

import io.lumeo.service.CloseableProgressMonitor;
import java.io.PrintWriter;
import java.util.function.BooleanSupplier;

/// A one-line terminal progress bar, which is erased when it is closed. Thread-safe.

public final class ProgressBar implements CloseableProgressMonitor {
  private static final int WIDTH = 30;

  /// Keeps the line within 80 columns; a wrapped line cannot be redrawn.
  private static final int MAX_LABEL_LENGTH = 40;

  private static final String CLEAR = "\r\u001b[K";

  private final PrintWriter out;
  private final boolean shown;
  private final BooleanSupplier cancelled;
  private String drawnLabel = "";
  private int drawnPercent = -1;

  /// @param shown whether to display the bar
  /// @param cancelled whether cancellation was requested
  public ProgressBar(PrintWriter out, boolean shown, BooleanSupplier cancelled) {
    this.out = out;
    this.shown = shown;
    this.cancelled = cancelled;
  }

  /// Creates a progress bar that is cancelled only by an interrupt.
  public ProgressBar(PrintWriter out, boolean shown) {
    this(out, shown, () -> Thread.currentThread().isInterrupted());
  }

  @Override
  public synchronized void report(String what, long done, long total) {
    int percent = total <= 0 ? 0 : (int) Math.min(100, done * 100.0 / total);
    if (!shown || (percent == drawnPercent && what.equals(drawnLabel))) {
      return;
    }
    if (!what.equals(drawnLabel)) {
      close();
    }
    drawnLabel = what;
    drawnPercent = percent;
    var label =
        what.length() > MAX_LABEL_LENGTH ? what.substring(0, MAX_LABEL_LENGTH - 1) + "…" : what;
    var filled = "#".repeat(percent * WIDTH / 100);
    out.printf("\r%s [%-" + WIDTH + "s] %3d %%", ResultPrinter.oneLine(label), filled, percent);
    out.flush();
  }

  @Override
  public synchronized void waiting(String reason) {
    out.println((shown ? CLEAR : "") + "lumeo: " + ResultPrinter.oneLine(reason));
    out.flush();
    drawnLabel = "";
  }

  @Override
  public boolean isCancelled() {
    return cancelled.getAsBoolean();
  }

  @Override
  public synchronized void close() {
    if (drawnPercent >= 0) {
      out.print(CLEAR);
      out.flush();
    }
  }
}
