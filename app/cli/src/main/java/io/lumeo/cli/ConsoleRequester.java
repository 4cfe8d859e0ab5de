package io.lumeo.cli;

import io.lumeo.service.ProgressKind;
import io.lumeo.service.ProgressScope;
import io.lumeo.service.UserInteraction;
import io.lumeo.service.StopSignal;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Connects a service to the console: prompts, warnings, progress and Ctrl-C.
class ConsoleRequester implements UserInteraction {
  private final CliSession session;
  private final Output output;
  private final boolean dryRun;
  private final boolean yes;
  private @Nullable TransferLine transfer;

  ConsoleRequester(CliSession session, Output output, boolean dryRun, boolean yes) {
    this.session = session;
    this.output = output;
    this.dryRun = dryRun;
    this.yes = yes;
  }

  @Override
  public boolean dryRun() {
    return dryRun;
  }

  @Override
  public boolean confirm(String loss) throws IOException {
    session.console().requireConsent(yes, loss);
    return true;
  }

  @Override
  public boolean prompts() {
    return !yes;
  }

  @Override
  public void warn(String message) {
    if (transfer != null) {
      transfer.erase();
    }
    session.console().warn(message);
  }

  @Override
  public StopSignal stop() {
    return session.stop();
  }

  @Override
  public ProgressScope progress(ProgressKind activity) {
    var console = session.console();
    boolean watched = output.isWatched(console);
    if (activity == ProgressKind.STEPS) {
      return new ProgressBar(
          console.err(), watched, () -> stop().isRequested() || Thread.currentThread().isInterrupted());
    }
    stop().arm();
    var unwatched =
        activity == ProgressKind.MIGRATION ? TransferLine.Style.LOGGED : TransferLine.Style.HIDDEN;
    transfer =
        new TransferLine(
            console.err(),
            watched ? TransferLine.Style.REDRAWN : unwatched,
            stop()::isRequested,
            session.environment().time());
    return transfer;
  }
}
