package io.lumeo.cluster.protocol.files;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// A consistent page of results for a [FileListingQuery].
///
/// @param next the query for the next page, or null on the last page
/// @param stale whether the page comes from a master that could not confirm its leadership
public record FileListingPage(
    List<FileVersion> files,
    List<String> directories,
    @Nullable FileListingQuery next,
    boolean stale) {}
