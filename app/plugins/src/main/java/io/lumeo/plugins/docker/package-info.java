/// The volume plug-in for Docker and Podman.
///
/// Start with [DockerVolumePlugin].
package io.lumeo.plugins.docker;
