package io.lumeo.service.client;

import io.lumeo.common.ProgressMonitor;
import java.util.ArrayList;
import java.util.List;

/// Records progress and cancels at a given point.
public final class CancelingProgressRecorder implements ProgressMonitor {
  public final List<String> updates = new ArrayList<>();

  private final long enough;
  private boolean isCancelled;

  public CancelingProgressRecorder(long enough) {
    this.enough = enough;
  }

  @Override
  public void report(String what, long done, long total) {
    updates.add(done + " of " + total);
    isCancelled = done >= enough;
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }
}
