/// The metadata of a pool in the dm-thin on-disk format.
package io.lumeo.thin.metadata;
