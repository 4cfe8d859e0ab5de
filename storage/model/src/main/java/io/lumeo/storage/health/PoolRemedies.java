package io.lumeo.storage.health;

import io.lumeo.problem.Remedy;
import io.lumeo.problem.RemedyAction;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// The advice that only a pool's driver can give. In instructions, `{name}` stands for the pool.
///
/// @param actions the action for each [io.lumeo.storage.plan.Change#kind] that has no action shared
///   by all drivers
/// @param check how to get the pool's metadata checked, as a sentence
/// @param checkCommand a command that checks it and changes nothing, or null
/// @param addSpace how to give the pool more space when Lumeo finds none to add
/// @param logCommand a command that shows why the pool or one of its volumes has failed, or null
public record PoolRemedies(
    Map<String, RemedyAction> actions,
    String check,
    @Nullable Remedy checkCommand,
    Remedy addSpace,
    @Nullable String logCommand) {
  /// The remedies of a driver without a log.
  public PoolRemedies(
      Map<String, RemedyAction> actions,
      String check,
      @Nullable Remedy checkCommand,
      Remedy addSpace) {
    this(actions, check, checkCommand, addSpace, null);
  }
}
