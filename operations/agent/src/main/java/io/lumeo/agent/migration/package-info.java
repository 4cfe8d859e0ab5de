/// Migrations of volumes between systems.
package io.lumeo.agent.migration;
