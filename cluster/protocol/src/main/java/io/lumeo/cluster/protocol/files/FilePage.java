package io.lumeo.cluster.protocol.files;

import java.util.List;
import org.jspecify.annotations.Nullable;

/// The answer to a [FileQuery], at one moment.
///
/// @param next what asks for the rest, or null if there is none
/// @param stale whether it comes from a master that could not confirm that it leads
public record FilePage(
    List<FileVersion> files, List<String> directories, @Nullable FileQuery next, boolean stale) {}
