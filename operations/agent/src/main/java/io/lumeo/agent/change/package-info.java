/// The pipeline that admits, applies and audits every change.
///
/// Start with [ChangeService].
package io.lumeo.agent.change;
