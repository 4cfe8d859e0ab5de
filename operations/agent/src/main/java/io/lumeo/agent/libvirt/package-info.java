/// Virtual machines that use volumes, reached through libvirt's `virsh`.
package io.lumeo.agent.libvirt;
