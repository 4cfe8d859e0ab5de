/// Connects an installation to its backup repositories, for policies and commands alike.
package io.lumeo.agent.backup;
