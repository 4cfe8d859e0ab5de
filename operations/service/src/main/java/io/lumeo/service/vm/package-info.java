/// The services for virtual machines: grants for NBD clients, disk images, and the disks of running
/// guests.
///
/// Start with [VolumeAccessService], [ClientGrantService] or [DiskImageService].
package io.lumeo.service.vm;
