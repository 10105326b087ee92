// Random walks and loads have a quick form for make test, and a long one for make soak, which runs every file that imports this.
export const SOAK = Boolean(process.env.QUEEN_TEST_SOAK);

export const sized = (quick, long) => (SOAK ? long : quick);
