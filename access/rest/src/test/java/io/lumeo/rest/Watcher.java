package io.lumeo.rest;

import io.lumeo.storage.Progress;
import java.util.ArrayList;
import java.util.List;

/// Notes the progress that is reported, and cancels once so much is done.
final class Watcher implements Progress {
  final List<String> told = new ArrayList<>();

  private final long enough;
  private boolean isCancelled;

  Watcher(long enough) {
    this.enough = enough;
  }

  @Override
  public void report(String what, long done, long total) {
    told.add(done + " of " + total);
    isCancelled = done >= enough;
  }

  @Override
  public boolean isCancelled() {
    return isCancelled;
  }
}
