package io.lumeo.pools;

import io.lumeo.storage.plan.Plan;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/// An executable step of a pool plan.
///
/// @param undo the action that reverts it, or null if it is irreversible
record PoolPlanStep(String title, PoolAction action, @Nullable PoolAction undo) {

  /// Without the CLI module, steps have only their titles.
  private static final PoolCommandFormatter FORMATTER =
      ServiceLoader.load(PoolCommandFormatter.class, PoolPlanStep.class.getClassLoader())
          .findFirst()
          .orElse((_, _) -> List.of());

  /// Returns the step as shown to users.
  ///
  /// @param options the command-line options that select the pool
  Plan.Step toPlanStep(List<String> options) {
    return new Plan.Step(
        title,
        FORMATTER.format(action, options),
        undo == null ? List.of() : FORMATTER.format(undo, options));
  }
}
