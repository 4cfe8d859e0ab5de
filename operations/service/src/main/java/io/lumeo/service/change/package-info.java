/// Authorizes a request's changes, runs them through the change pipeline, and recovers interrupted
/// plans.
///
/// Start with [ChangeRunner].
package io.lumeo.service.change;
