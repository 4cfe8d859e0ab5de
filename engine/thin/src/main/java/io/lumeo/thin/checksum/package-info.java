/// The checksums of a pool's data, and the file that stores them. Start with
/// [io.lumeo.thin.checksum.VerifiedDisk]; `docs/design/checksums.md` has the reasons.
package io.lumeo.thin.checksum;
