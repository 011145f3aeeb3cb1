// How stores and collections treat their listeners, in milliseconds.

/** Between two notices: a frame of most screens. */
export const noticeEvery = 16;
/** How long a stream is kept that nobody listens to: a component may be back in a moment. */
export const lingering = 1000;
