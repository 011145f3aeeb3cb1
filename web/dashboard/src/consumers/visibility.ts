// The gateway omits the consumers that a token may not use, without saying so. A view therefore cannot know whether its
// list is complete.

export const consumerVisibility = "A token shows only the consumers that its grant allows.";
