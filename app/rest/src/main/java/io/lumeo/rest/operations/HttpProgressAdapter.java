package io.lumeo.rest.operations;

import io.lumeo.http.RequestContext;
import io.lumeo.service.CloseableProgressMonitor;

/// Reports progress to the caller, and passes on its cancellation.
final class HttpProgressAdapter implements CloseableProgressMonitor {
  private final RequestContext call;
  private long done;
  private long total;

  HttpProgressAdapter(RequestContext call) {
    this.call = call;
  }

  @Override
  public void report(String description, long nowDone, long nowTotal) {
    done = nowDone;
    total = nowTotal;
    call.reportProgress(done, total);
  }

  @Override
  public void waiting(String reason) {
    call.reportWaiting(reason);
  }

  @Override
  public boolean isCancelled() {
    return !call.reportProgress(done, total);
  }
}
