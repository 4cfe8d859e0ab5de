package io.lumeo.cluster.files;

import java.util.function.Supplier;

/// An input stream that verifies the MD5 of its data when it ends. An upload computes that MD5 for
/// the ETag, and shares it with a body that implements this interface.
public interface Md5VerifyingBody {
  /// Makes the stream use this MD5 instead of computing one. Called before the first read.
  ///
  /// @param md5 returns the MD5 of all bytes that the stream has returned. Only a read that is
  ///   about to report the end of the stream may call it.
  void useMd5(Supplier<byte[]> md5);
}
