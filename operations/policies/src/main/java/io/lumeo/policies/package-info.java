/// Decisions about schedules, retention, automatic extension and admission, as pure functions.
///
/// Start with [ScheduledRunPlanner], [RetentionPlanner] or [AutoExtendPolicy]. See
/// `docs/design/policies.md`.
package io.lumeo.policies;
