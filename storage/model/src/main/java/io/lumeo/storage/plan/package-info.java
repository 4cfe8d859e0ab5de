/// Changes, their plans, and the journaled execution that all drivers share.
///
/// Start with [Change], [PlanBuilder] and [PlanExecutor].
package io.lumeo.storage.plan;
