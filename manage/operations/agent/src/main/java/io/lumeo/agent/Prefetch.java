package io.lumeo.agent;

import io.lumeo.commands.Command;
import io.lumeo.commands.CommandFailure;
import io.lumeo.commands.CommandResult;
import io.lumeo.commands.Commands;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// What is asked of a host in one go with a look at it, for somebody who will want to know it right
/// afterwards: on another host each question alone is a session, and a way there and back.
///
/// It is run once, by one thread.
public final class Prefetch {
  private static final ScopedValue<Prefetch> OWN = ScopedValue.newInstance();

  private final List<Command> questions;

  /// Who knows the answers; null while nobody has gone.
  private @Nullable Commands answers;

  /// An prefetch with these questions, none of which waits for the answer to another.
  public Prefetch(List<Command> questions) {
    this.questions = List.copyOf(questions);
  }

  /// One of which nothing is to be brought.
  static Prefetch none() {
    return new Prefetch(List.of());
  }

  /// Looks at a host, and has it asked the questions too.
  <T, X extends Throwable> T during(ScopedValue.CallableOp<T, X> look) throws X {
    return ScopedValue.where(OWN, this).call(look);
  }

  /// Does what the answers are for.
  void then(Runnable work) {
    ScopedValue.where(OWN, this).run(work);
  }

  /// A host's commands, which run the errands of those who call them.
  static Commands through(Commands host) {
    return new Way(host);
  }

  private record Way(Commands commands) implements Commands {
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
