package io.lumeo.host;

import io.lumeo.storage.content.VolumeRange;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/// The settings with which an attachment decrypts its volume.
///
/// @param keyFile an absolute path; null to try those in the [io.lumeo.filesystem.LuksKeyRegistry]
/// @param isKeyTemporary whether the file exists only while the volume is being attached
/// @param range the part of the plaintext to attach; null for all of it
public record Decryption(
    @Nullable String keyFile, boolean isKeyTemporary, @Nullable VolumeRange range) {
  public static Decryption with(@Nullable Path keyFile) {
    return new Decryption(
        keyFile == null ? null : keyFile.toAbsolutePath().toString(), false, null);
  }
}
