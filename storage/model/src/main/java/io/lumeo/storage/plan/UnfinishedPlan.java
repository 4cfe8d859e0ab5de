package io.lumeo.storage.plan;

import java.time.Instant;

/// A plan that was started and interrupted.
///
/// @param stepsDone the number of steps known to be complete
public record UnfinishedPlan(Plan plan, Instant begunAt, int stepsDone) {}
