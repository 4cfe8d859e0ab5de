/// The geometry of data blocks, and the buffers that hold them.
package io.lumeo.thin.blocks;
