/// Backs up volumes to a restic repository, and restores and serves them from there.
package io.lumeo.copies.backup;
