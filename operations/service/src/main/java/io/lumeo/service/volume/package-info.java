/// The services that create, change and delete volumes, and manage their holders.
///
/// Start with [VolumeService]; plug-ins use [ProvisioningService].
package io.lumeo.service.volume;
