/// Checks a configuration against the storage that it applies to.
///
/// Start with [IneffectiveSetting].
package io.lumeo.agent.validation;
