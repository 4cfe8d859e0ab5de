package io.lumeo.cli;

import io.lumeo.problem.SystemLabels;
import io.lumeo.service.CloseableProgressMonitor;
import io.lumeo.service.ProgressActivity;
import io.lumeo.service.StopSignal;
import io.lumeo.service.UserInteraction;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// Connects a service to the console: prompts, warnings, progress and Ctrl-C.
class ConsoleInteraction implements UserInteraction {
  private final CliSession session;
  private final OutputOption output;
  private final boolean dryRun;
  private final boolean yes;
  private @Nullable TransferProgressDisplay transfer;

  ConsoleInteraction(CliSession session, OutputOption output, boolean dryRun, boolean yes) {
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
    session.console().requireConfirmation(yes, loss);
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
  public void disclose(String line) {
    session.console().err().println("lumeo: " + line);
    session.console().err().flush();
  }

  @Override
  public StopSignal stop() {
    return session.stop();
  }

  @Override
  public CloseableProgressMonitor progress(ProgressActivity activity) {
    var console = session.console();
    boolean watched = output.showsProgress(console);
    if (activity == ProgressActivity.STEPS) {
      return new ProgressBar(
          console.err(),
          watched,
          () -> stop().isRequested() || Thread.currentThread().isInterrupted());
    }
    stop().arm();
    var unwatched =
        activity == ProgressActivity.MIGRATION
            ? TransferProgressDisplay.Style.LOGGED
            : TransferProgressDisplay.Style.HIDDEN;
    transfer =
        new TransferProgressDisplay(
            console.err(),
            watched ? TransferProgressDisplay.Style.REDRAWN : unwatched,
            stop()::isRequested,
            session.environment().time());
    return transfer;
  }

  @Override
  public void onOpen(SystemLabels systems) {
    output.addLabels(systems);
  }
}
