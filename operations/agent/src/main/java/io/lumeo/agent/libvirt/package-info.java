/// Virtual machines that use volumes, reached through libvirt's `virsh`.
///
/// Start with [LibvirtDomain].
package io.lumeo.agent.libvirt;
