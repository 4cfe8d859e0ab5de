package io.lumeo.agent;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Commands sent together with a poll because their results are needed right after it. On a remote
/// host each would otherwise cost a session and a round trip.
///
/// Run once, by one thread.
public final class Prefetch {
  private static final ScopedValue<Prefetch> OWN = ScopedValue.newInstance();

  private final List<Command> questions;

  /// The fetched results; null until the prefetch has run.
  private @Nullable Commands answers;

  /// A prefetch of these commands, which must be independent of each other.
  public Prefetch(List<Command> questions) {
    this.questions = List.copyOf(questions);
  }

  /// An empty prefetch.
  static Prefetch none() {
    return new Prefetch(List.of());
  }

  /// Polls a host and sends the prefetched commands along.
  <T, X extends Throwable> T during(ScopedValue.CallableOp<T, X> look) throws X {
    return ScopedValue.where(OWN, this).call(look);
  }

  /// Runs the code that uses the results.
  void then(Runnable work) {
    ScopedValue.where(OWN, this).run(work);
  }

  /// Wraps a host's commands so that they carry the caller's prefetch.
  static Commands through(Commands host) {
    return new PrefetchingCommands(host);
  }

  private record PrefetchingCommands(Commands commands) implements Commands {
    @Override
    public String host() {
      return commands.host();
    }

    @Override
    public Commands ahead(List<Command> questions) throws CommandFailure, InterruptedException {
      if (!OWN.isBound()) {
        return commands.ahead(questions);
      }
      var prefetch = OWN.get();
      var all = new ArrayList<>(questions);
      all.addAll(prefetch.questions);
      var answers = commands.ahead(all);
      prefetch.answers = answers;
      return answers;
    }

    @Override
    public CommandResult run(Command command) throws CommandFailure, InterruptedException {
      var answers =
          OWN.isBound() && OWN.get().questions.contains(command) ? OWN.get().answers : null;
      return (answers == null ? commands : answers).run(command);
    }
  }
}
