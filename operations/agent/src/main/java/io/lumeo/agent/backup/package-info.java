/// Connects an installation to its backup repositories, for policies and commands alike.
///
/// Start with [RepositorySession].
package io.lumeo.agent.backup;
