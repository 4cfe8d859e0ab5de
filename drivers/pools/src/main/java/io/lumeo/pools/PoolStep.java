package io.lumeo.pools;

import io.lumeo.storage.plan.Plan;
import java.util.List;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;

/// An executable step of a plan.
///
/// @param undo what takes it back while it is done, or null when nothing does
record PoolStep(String title, PoolAction action, @Nullable PoolAction undo) {

  /// Without the CLI module, steps have only their titles.
  private static final PoolCommandFormatter FORMATTER =
      ServiceLoader.load(PoolCommandFormatter.class, PoolStep.class.getClassLoader())
          .findFirst()
          .orElse((_, _) -> List.of());

  /// As others see it.
  ///
  /// @param options by which the command line names the pool
  Plan.Step shown(List<String> options) {
    return new Plan.Step(
        title,
        FORMATTER.format(action, options),
        undo == null ? List.of() : FORMATTER.format(undo, options));
  }
}
