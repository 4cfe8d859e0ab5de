package io.lumeo.rest.operations;

import io.lumeo.http.Call;
import io.lumeo.service.ProgressScope;

/// Reports progress to the caller, and passes on its cancellation.
final class CallProgress implements ProgressScope {
  private final Call call;
  private long done;
  private long total;

  CallProgress(Call call) {
    this.call = call;
  }

  @Override
  public void report(String what, long nowDone, long nowTotal) {
    done = nowDone;
    total = nowTotal;
    call.isAt(done, total);
  }

  @Override
  public boolean isCancelled() {
    return !call.isAt(done, total);
  }
}
